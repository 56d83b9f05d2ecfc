/**
 * The options of commands that the preview called otherwise, and what `baton simulate --json` printed then.
 *
 * @module
 */
import type { Reason } from "../cluster/reasons.ts";
import { previewLine } from "./journal.ts";

/** By command: the name of an option in the preview, and today. */
export const OPTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  simulate: { device: "third-vote", freeze: "hang", story: "trace" },
};

/** The kinds of simulated faults: today, and in the preview. */
const FAULTS: Readonly<Record<string, string>> = { "tie-breaker": "device", hang: "freeze" };

/** Returns the arguments of a command with today's names of its options. */
export function presentOptions(command: string, argv: readonly string[]): string[] {
  const names = new Map(Object.entries(OPTIONS[command] ?? {}));
  const end = argv.includes("--") ? argv.indexOf("--") : argv.length;
  return argv.map((arg, index) => index < end ? arg.replace(/(?<=^--)[^=]+/, (old) => names.get(old) ?? old) : arg);
}

/** The parts of a simulated question that have changed. */
interface Question {
  faults: readonly { fault: { kind: string } }[];
  startedByHand: Record<string, { text: string } | null>;
  groups: { waits: { why: { text: string } }[] }[];
  trace?: Reason[];
}

/**
 * Adds the fields of the preview to a question in JSON. Two fields have another form today, and get the old one only if
 * the command line has shown with an old option that it was written for the preview (`old`).
 */
export function previewQuestion(today: object, old: boolean): object {
  const { faults, startedByHand, groups, trace } = today as Question;
  const added = {
    ...today,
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
