/** Finds the drill (a failover rehearsal by `baton drill`) that caused an outage, and its result. */
import type { Reason } from "../../../cluster/reasons.ts";
import type { DrillMethod } from "../../../cluster/reasons/drill.ts";
import { reasonIn, type ServiceStart } from "./serving.ts";
import type { PlacedRecord, Timeline } from "./timeline.ts";

/** A rehearsed failover, and who asked for it. */
export interface Drill {
  /** Who started the drill. */
  by: string;
  /**
   * One of move, agent, isolation or power.
   *
   * @open
   */
  how: DrillMethod;
  /** The drill's result; null if none was recorded. */
  result: Extract<Reason, { kind: "drill-ended" }> | null;
}

/** An outage that begins later than this after a drill has another cause. In milliseconds. */
const DRILL_WINDOW_MS = 60_000;
/** The maximum error of a comparison between the clocks of two servers. */
const CLOCK_TOLERANCE_MS = 500;

/** Returns the drill that ended the period of service `served` at `endMs`; null if none did. */
export function drillOf({ placed }: Timeline, group: string, served: ServiceStart, endMs: number): Drill | null {
  const drillRecord = placed.findLast(({ record, ms }) => {
    const reason = reasonIn(record);
    if (reason?.kind !== "drill" || reason.carrier !== served.server) return false;
    // A drill that takes an agent down affects all its groups.
    const concerns = reason.group === group || reason.how !== "move";
    const withinMs = Math.max(DRILL_WINDOW_MS, reason.forMs ?? 0);
    return concerns && ms > served.onlineMs && ms < endMs + CLOCK_TOLERANCE_MS && ms > endMs - withinMs;
  });
  const reason = drillRecord && reasonIn(drillRecord.record);
  if (reason?.kind !== "drill") return null;
  const later = placed.slice(placed.indexOf(drillRecord!) + 1);
  return { by: reason.by, how: reason.how, result: resultIn(later, reason.group) };
}

/** Returns the result that came first after a drill of `group`; null if another drill of it began before. */
function resultIn(later: readonly PlacedRecord[], group: string): Drill["result"] {
  for (const { record } of later) {
    const reason = reasonIn(record);
    if (reason?.group !== group) continue;
    if (reason.kind === "drill-ended") return reason;
    if (reason.kind === "drill") return null;
  }
  return null;
}
