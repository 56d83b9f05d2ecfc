/**
 * Describes the outcomes of `baton simulate` as text.
 *
 * @module
 */
import { measured } from "../../../base/durations.ts";
import { list } from "../../../messages/format.ts";
import { type Line, textOf } from "../../../simulation/trace.ts";
import type { Advice } from "./advice.ts";
import type { GroupOutcome, Outcome, SplitBrainOutcome } from "./outcome.ts";

/** Routine journal entries, and those that a later message repeats anyway. */
const ROUTINE_CODES: ReadonlySet<Line["reason"]["code"]> = new Set([
  "started",
  "peer-heard",
  "swept",
  "claim",
  "granted",
  "refused",
  "activating",
  "activated",
  "deactivated",
  "witness-reached",
  "tie-breaker-reached",
]);

const MARKS = { info: " ", warning: "!", error: "!!" } as const;

/**
 * Returns the lines of the trace: seconds since the beginning, server, message. `all`: includes the reasons that are
 * usually left out.
 */
export function traceLines({ trace }: Outcome, { all = false }: { all?: boolean } = {}): string[] {
  const shown = trace.filter(({ reason }) => all || !ROUTINE_CODES.has(reason.code));
  const width = Math.max(0, ...shown.map(({ server }) => server.length));
  return shown.map((line) => {
    const { ms, server, reason } = line;
    return `${(ms / 1_000).toFixed(3).padStart(9)} ${server.padEnd(width)} ${MARKS[reason.level].padEnd(2)} ${
      textOf(line)
    }`;
  });
}

/** Says how long a group was not served. */
export function outageText({ outages, outageMs, down, stopped, before }: GroupOutcome): string {
  if (stopped && down) return "stopped";
  if (down) {
    const sinceMs = outages.at(-1)?.fromMs ?? 0;
    return before.length === 0 && sinceMs <= 0 ? "never online" : `down from ${measured(sinceMs)} to the end`;
  }
  if (outages.length === 0) return "none";
  const parts = outages.map(({ fromMs, untilMs }) => measured((untilMs ?? fromMs) - fromMs));
  return parts.length === 1 ? parts[0]! : `${measured(outageMs)} (${parts.join(" + ")})`;
}

/** Says which servers serve the group at the end. */
export function afterText({ after }: GroupOutcome): string {
  return after.length === 0 ? "no server" : list(after);
}

/** Describes the split brain of a group, and its cause. */
export function splitBrainText(two: SplitBrainOutcome | null): string {
  if (two === null) return "never";
  const how = two.untilMs === null ? `from ${measured(two.fromMs)} to the end` : `for ${measured(two.totalMs)}`;
  const why = two.why === "standstill"
    ? `one of the two active servers was stalled for ${measured(two.stillMs)} of that time`
    : two.why === "weak vote"
    ? "both sides had quorum, because both passed the tie-breaker's ping, TCP or HTTP check"
    : "cause unknown";
  return `${how} (${why})`;
}

/** Returns the groups that had a split brain. */
export function splitBrainGroups({ groups }: Outcome): string[] {
  return groups.filter(({ two }) => two !== null).map(({ group }) => group);
}

/**
 * Describes the whole outcome in a few words. For the groups in `splitGroups`, it also says if there was no split
 * brain.
 */
export function outcomeSummary({ groups }: Outcome, splitGroups: readonly string[] = []): string {
  return groups.map((group) => {
    const outage = outageText(group);
    const text = outage === "none" ? "no outage" : group.down ? outage : `outage ${outage}`;
    const two = group.two
      ? `, split brain ${splitBrainText(group.two)}`
      : splitGroups.includes(group.group)
      ? ", no split brain"
      : "";
    return `${groups.length === 1 ? "" : `${group.group} `}${text}${two}`;
  }).join(", ");
}

/** Describes advice, without its place in `cluster.yaml`: the problem, and the outcome of each change. */
export function adviceText({ text, tried }: Advice, splitGroups: readonly string[] = []): string {
  const changes = tried.map(({ label, outcome }) =>
    `Possible fix: run the cluster ${label}. Simulated result: ${outcomeSummary(outcome, splitGroups)}`
  );
  return [text, ...changes].join(". ");
}
