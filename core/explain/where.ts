import { localClock } from "../base/local_time.ts";
import type { GroupView } from "../cluster/view.ts";

/**
 * Describes where a group is running, as far as the queried server knows. A server without quorum can't know this, and
 * reports its latest information. `nowMs` is the wall-clock time of the view.
 */
export function whereIs(group: GroupView, nowMs: number): string {
  const { carrier: activeServer, known, lastKnown, voteRecord } = group;
  if (activeServer !== null) return `on ${activeServer}`;
  if (known) return "not active on any server";
  if (lastKnown !== null) {
    return `possibly running on another server (can't be verified); last seen on ${lastKnown.server} at ` +
      localClock(nowMs - lastKnown.agoMs);
  }
  const { holder, won, released } = voteRecord;
  return holder !== null && won && !released
    ? `possibly running on another server (can't be verified); last acquired by ${holder}`
    : "possibly running on another server (can't be verified)";
}
