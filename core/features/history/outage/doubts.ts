/**
 * Finds in the history the periods in which Baton left a service running although its check failed, because the check
 * itself might be broken. The group is then online, but nothing shows that it serves, so its outage is not over.
 *
 * @module
 */
import type { Reason } from "../../../cluster/reasons.ts";
import { groupOf } from "./record.ts";
import type { PlacedRecord, Timeline } from "./timeline.ts";

/** A period in which a check of a group was in doubt, with the record that began it. */
export interface Doubt extends PlacedRecord {
  reason: Reason;
  /** Infinity while it lasts. */
  untilMs: number;
  /** The record that cleared it. Absent: it lasts, or the group was stopped or lost first. */
  cleared?: PlacedRecord;
}

/** Cached, because an outage report needs the doubts once for each start of the group. */
const CACHE = new WeakMap<Timeline, Map<string, Doubt[]>>();

/** Returns the doubts about a group, the earliest first. */
export function doubtsOf(timeline: Timeline, group: string): Doubt[] {
  const cached = CACHE.get(timeline) ?? new Map<string, Doubt[]>();
  if (!cached.has(group)) CACHE.set(timeline, cached.set(group, findDoubts(timeline, group)));
  return cached.get(group)!;
}

function findDoubts(timeline: Timeline, group: string): Doubt[] {
  const found: Doubt[] = [];
  // Up to 0.4.0, `service-kept` names no group, so only other records show whose check it concerns.
  const checks = new Set<string>();
  const doubted = new Set<string>();
  for (const placed of timeline.placed) {
    const { record: { event, server }, ms } = placed;
    if ((groupOf(placed.record) ?? group) !== group) continue;
    if (event.type === "check-failed" && event.of === "service") checks.add(event.monitor);
    if (event.type !== "reason") continue;
    const { reason } = event, ongoing = doubted.size > 0 ? found.at(-1) : undefined;
    if (reason.kind === "service-fails" || reason.kind === "service-answers") checks.add(reason.monitor);
    if (reason.kind === "service-kept" && reason.because === "unrecovered") {
      if (reason.group === undefined && !checks.has(reason.monitor)) continue;
      if (ongoing === undefined) found.push({ ...placed, reason, untilMs: Infinity });
      doubted.add(reason.monitor);
    } else if (
      ongoing && (reason.kind === "won" || (reason.kind === "deactivating" && server === ongoing.record.server))
    ) {
      doubted.clear();
      ongoing.untilMs = ms;
    } else if (ongoing?.record.server === server) {
      for (const monitor of clearedBy(reason)) doubted.delete(monitor);
      if (doubted.size === 0) Object.assign(ongoing, { untilMs: ms, cleared: placed });
    }
  }
  return found;
}

/** Returns the monitors that a journal entry clears of doubt: the service has answered, or an operator withdrew them. */
export function clearedBy(reason: Reason): readonly string[] {
  switch (reason.kind) {
    case "monitor-normal":
    case "monitor-warning":
    case "monitor-suspended":
      return [reason.monitor];
    case "service-kept":
      return reason.because === "refused" ? [reason.monitor] : [];
    case "file-goes-on":
      // The facts of a stored reason are not validated.
      return reason.changes?.monitors ?? [];
    default:
      return [];
  }
}
