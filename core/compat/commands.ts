/**
 * Compatibility with the command line of the preview, the release before 0.1.0: the old names of options, and the old
 * JSON output of `baton simulate`.
 *
 * @module
 */
import type { Reason } from "../cluster/reasons.ts";
import { previewLine } from "./journal.ts";

/** For each command, maps an option's name in the preview to its current name. */
export const OPTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  simulate: { device: "third-vote", freeze: "hang", story: "trace" },
};

/** Maps the current name of a simulated fault to its name in the preview. */
const FAULTS: Readonly<Record<string, string>> = { "tie-breaker": "device", hang: "freeze" };

/** Returns the arguments of a command with old option names replaced by the current ones. */
export function withCurrentOptions(command: string, argv: readonly string[]): string[] {
  const names = new Map(Object.entries(OPTIONS[command] ?? {}));
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  return argv.map((arg, index) => index < end ? arg.replace(/(?<=^--)[^=]+/, (old) => names.get(old) ?? old) : arg);
}

/** The parts of a simulated scenario's result whose format has changed. */
interface ScenarioResult {
  faults: readonly { fault: { kind: string } }[];
  startedByHand: Record<string, { text: string } | null>;
  groups: { waits: { why: { text: string } }[] }[];
  trace?: Reason[];
}

/**
 * Adds the preview's fields to the JSON result of a simulated scenario. Two fields have a different form now. They get
 * the old one only if `old` is true: an old option has shown that the command line was written for the preview.
 */
export function previewScenario(current: object, old: boolean): object {
  const { faults, startedByHand, groups, trace } = current as ScenarioResult;
  const added = {
    ...current,
    groups: groups.map((group) => ({ ...group, waits: group.waits.map((wait) => ({ ...wait, text: wait.why.text })) })),
  };
  return !old ? added : {
    ...added,
    faults: faults.map(({ fault, ...rest }) => ({
      ...rest,
      fault: { ...fault, kind: FAULTS[fault.kind] ?? fault.kind },
    })),
    startedByHand: Object.fromEntries(Object.entries(startedByHand).map(([group, why]) => [group, why?.text ?? ""])),
    ...trace && { story: trace.map(previewLine) },
  };
}
