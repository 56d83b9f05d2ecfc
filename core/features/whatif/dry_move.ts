/**
 * `baton move --dry-run`: whether a group could move now, what would happen, and how long clients would wait. The
 * running engine answers the first, and a simulation that begins with the present state the rest.
 *
 * @module
 */
import { measured } from "../../base/durations.ts";
import { toSpec } from "../../config/spec.ts";
import type { Took } from "../../agent/operations.ts";
import { simulateScenario } from "./model/outcome.ts";
import { startingStateOf } from "./model/starting_state.ts";
import { DEFAULT_TIMES, type Scenario } from "./model/scenario.ts";
import { outageText } from "./model/describe.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { openConfig } from "../../cli/config_file.ts";
import type { Options } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { traceData, traceText } from "./text.ts";
import { folded } from "../../base/style.ts";

/** Prints what would happen. Returns the exit status. Throws a `WorkError` if the move would be refused. */
export async function dryMove(options: Options): Promise<number> {
  const [group = "", to = ""] = options.args;
  const client = await AgentClient.find(options);
  const force = options.boolean("force") || undefined;
  const answer = await client.operate("move", { group, to, force, dryRun: true });
  const { took = { startMs: null, stopMs: null }, dependents } = answer;
  const { view } = await client.status();
  const config = await openConfig(options.string("config"));
  const spec = toSpec(config);
  const resources = spec.groups.find(({ name }) => name === group)?.resources.length ?? 1;
  const each = (ms: number | null) => ms === null ? null : Math.round(ms / resources);
  const scenario: Scenario = {
    spec,
    present: startingStateOf(view),
    faults: [{ atMs: 0, fault: { kind: "move", group, to } }],
    seed: 1,
    times: { ...DEFAULT_TIMES, activationMs: each(took.startMs), deactivationMs: each(took.stopMs) },
    monitorIntervals: new Map(),
  };
  const outcome = simulateScenario(scenario);
  const moved = outcome.groups.find((each) => each.group === group);
  const activeServer = view.groups.find(({ name }) => name === group)?.carrier ?? null;
  const outage = moved ? outageText(moved) : "unknown";
  // Lines without a server only repeat the first line of the output.
  const course = { ...outcome, trace: outcome.trace.filter(({ server }) => server !== "") };
  const data = {
    group,
    from: activeServer,
    to,
    outage,
    outageMs: moved?.outageMs ?? null,
    took,
    ...dependents && { dependents },
    trace: traceData(course),
  };
  printResult(options, data, () =>
    folded([
      `${group} can move ${activeServer === null ? "" : `from ${activeServer} `}to ${to} now. Nothing was done.`,
      ...dependents
        ? [`These dependent units would be stopped, and killed if they are slow: ${dependents.join(", ")}`]
        : [],
      "",
      "Expected sequence of events:",
      ...traceText(course, false),
      "",
      `Expected outage: ${outage} (${basis(took)})`,
    ].join("\n")));
  return 0;
}

/** Says what the expected outage is computed from. */
function basis({ startMs, stopMs }: Took): string {
  const parts = [["start", startMs], ["stop", stopMs]] as const;
  const known = parts.flatMap(([what, ms]) => ms === null ? [] : [`the group's last ${what} took ${measured(ms)}`]);
  const unknown = parts.flatMap(([what, ms]) =>
    ms === null ? [`the group's ${what} time is not known yet, so 0 s is assumed`] : []
  );
  return [...known, ...unknown].join("; ");
}
