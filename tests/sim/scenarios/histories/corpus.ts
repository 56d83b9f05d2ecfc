/**
 * The file format of the saved histories: regression tests that the simulator found and shrank.
 *
 *     # What it is about.
 *     holds one carrier, and all runs in the end
 *     seed 7
 *     kind two-and-tie-breaker
 *     ...
 *     ----
 *     server1 failover1 is online after 24 ms.
 *
 * After `----` come the key lines of the trace, without their times.
 */
import { parsePlan, type Plan } from "../../plan.ts";
import { type Line, textOf } from "../../../../core/simulation/trace.ts";

/** The result that a history must have. */
export type ExpectedResult = typeof EXPECTED_RESULTS[number];

const EXPECTED_RESULTS = [
  "one carrier, and all runs in the end",
  "two carriers that are found, and all runs in the end",
  "two carriers until a stop ends, and all runs in the end",
] as const;

/** A saved history. */
export interface SavedHistory {
  /** The comments and the expected result, verbatim. */
  head: string[];
  promise: ExpectedResult;
  planLines: string[];
  plan: Plan;
  traceLines: string[];
}

const SEPARATOR = "----";

/** Parses a saved history. */
export function parseSavedHistory(text: string): SavedHistory {
  const lines = text.split("\n").map((line) => line.trimEnd());
  const at = lines.findIndex((line) => line.startsWith("holds "));
  const end = lines.indexOf(SEPARATOR);
  const promise = EXPECTED_RESULTS.find((one) => lines[at] === `holds ${one}`);
  if (promise === undefined) {
    throw new Error(`a line "holds ..." is missing; it is one of: ${EXPECTED_RESULTS.join("; ")}`);
  }
  const planLines = lines.slice(at + 1, end === -1 ? undefined : end).filter((line) => line !== "");
  const traceLines = end === -1 ? [] : lines.slice(end + 1).filter((line) => line !== "");
  return { head: lines.slice(0, at + 1), promise, planLines, plan: parsePlan(planLines.join("\n")), traceLines };
}

/** Formats a saved history with the trace lines of an actual run. */
export function formatSavedHistory({ head, planLines }: SavedHistory, traceLines: readonly string[]): string {
  return [...head, ...planLines, SEPARATOR, ...traceLines].join("\n") + "\n";
}

/** The kinds of reasons that decide which server runs a group. */
const KEY: ReadonlySet<string> = new Set([
  "won",
  "lease-lost",
  "resumed",
  "pause-ended",
  "cleanup-failed",
  "dual-active",
  "released",
  "vote-given",
  "vote-held",
  "vote-returned",
  "emergency-stop-failed",
  "world",
  "copies",
]);

/** Returns the key lines of a trace. */
export function keyLines(trace: readonly Line[]): string[] {
  return trace.filter(({ server, reason }) => server !== "" && KEY.has(reason.code))
    .map((line) => `${line.server} ${textOf(line)}`);
}
