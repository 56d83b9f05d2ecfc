import type { Mutant } from "./mutant.ts";

/** Deliberate faults in what waits for services that are slow to start. */
export const MUTANTS_OF_SERVICES: readonly Mutant[] = [
  {
    name: "grace: a group has the status online while it waits for its monitors",
    within: 200,
    file: "groups/group.ts",
    from: 'if (this.awaited) return "online-pending";',
    to: "",
  },
  {
    name: "grace: a start waits for no monitor",
    within: 200,
    file: "groups/group.ts",
    from: "if (monitors.length === 0) return this.#serve(beganMs);",
    to: "if (monitors.length >= 0) return this.#serve(beganMs);",
  },
  {
    name: "grace: a restart has none",
    within: 200,
    file: "groups/group.ts",
    from: "if (monitors.length === 0) return this.#serve(beganMs);",
    to: 'if (monitors.length === 0 || this.state.cause === "recover") return this.#serve(beganMs);',
  },
  {
    name: "grace: the next resource does not wait for a check",
    within: 200,
    file: "groups/group.ts",
    from: "const check = failure ? undefined :",
    to: "const check = failure || epoch >= 0 ? undefined :",
  },
  {
    name: "grace: failures count during it",
    within: 200,
    file: "recovery/monitor_run.ts",
    from: "this.state.grace ? this.#notYet(verdict, this.state.grace) : this.#failed(verdict)",
    to: "this.#failed(verdict)",
  },
  {
    name: "grace: any verdict ends it",
    within: 200,
    file: "recovery/monitor_run.ts",
    from: 'if (verdict.status === "normal" || verdict.status === "warning") this.endGrace();',
    to: "this.endGrace();",
  },
  {
    name: "grace: its time is never over",
    within: 200,
    file: "recovery/monitor_run.ts",
    from: "if (!forced && this.local.nowMs - grace.sinceMs < withinMs) return undefined;",
    to: "if (!forced) return undefined;",
  },
];
