import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the handling of operators' maintenance requests. */
export const MUTANTS_OF_OPERATORS: readonly Mutant[] = [
  {
    name: "a drained server takes groups",
    within: 100,
    file: "groups/placement_constraints.ts",
    from: "!drain.force && (this.#ranHereLast(run) || this.cloudAddresses.isNeededHere(run))",
    to: "true",
  },
  {
    name: "a drained server keeps its groups",
    within: 100,
    file: "engine.ts",
    from: "if (!leave.leaving) draining.moveIfDrained(run);",
    to: "",
  },
  {
    name: "a drained server takes back what another one has had meanwhile",
    within: 1_000,
    file: "engine.ts",
    from: "draining.trackArrival(run);",
    to: "",
  },
  {
    name: "nobody hears of a drain but the server that was asked",
    within: 100,
    file: "protocol/heartbeat.ts",
    from: "...(requestsInForce === undefined ? {} : { standing: requestsInForce }),",
    to: "",
  },
  {
    name: "drains and suspensions are forgotten when all agents restart",
    within: 300,
    file: "state.ts",
    from: "const durable = copyOf(start.durable);",
    to: "const durable = copyOf({ ...start.durable, standing: {} });",
  },
  {
    name: "a suspended monitor runs",
    within: 100,
    file: "recovery/monitor_run.ts",
    from: "if (this.actions.suspended(this.spec.name)) return false;",
    to: "",
  },
  {
    name: "a suspension does not end by itself",
    within: 100,
    file: "standing_requests.ts",
    from: "Math.max(0, untilMs - this.local.nowMs)",
    to: "Math.max(1, untilMs - this.local.nowMs)",
  },
  {
    name: "a reset forgets nothing",
    within: 500,
    file: "engine.ts",
    from: "this.#parts.groupByName.get(group)?.reset();",
    to: ";",
  },
];
