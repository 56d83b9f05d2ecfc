/**
 * Compares the outage that `baton why` reports for a fault with the one that the client has measured.
 *
 * @module
 */
import { findOutageReport } from "../../../core/features/history/find_outage.ts";
import { renderWhyReport } from "../../../core/features/history/why_text.ts";
import { styleFor } from "../../../core/base/style.ts";
import { SWITCH_UPDATE_SHARE } from "../../../core/cluster/stopping/stop_budget.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { apartMs, meantBy, spanText } from "../../../sandbox/demo/reported_outage.ts";
import type { LabCluster } from "./cluster.ts";
import { OUTAGE_MS } from "./bounds.ts";
import { nowMs } from "../../kit/commands.ts";
import { outagesOf } from "./random_faults/outages.ts";
import type { LabServer } from "./server.ts";

/** The tolerance of the reported outage. */
const TOLERANCE_MS = 100;
/**
 * It is unknown what an unreachable server did after its last heartbeat. So an outage of "at most" may be shorter by this.
 */
const AFTER_LAST_HEARTBEAT_MS = TIMING_PRESETS.fast.intervalMs;
/** The same for the dead man's switch, which may act a little later than computed. */
const SWITCH_MS = TIMING_PRESETS.fast.pauseMs * SWITCH_UPDATE_SHARE;
/**
 * Baton dates an outage from its stop command, but the client is served until `ip` has run, at most this much later.
 */
const STOPPING_MS = 250;
/** A shorter gap between responses may be caused by the client itself. */
const LEAST_MS = 50;

/** The answer of `baton why --last` after a fault. */
export interface ReportedFault {
  /** The command's output. */
  text: string;
  /** How long the client got no answer, in milliseconds; 0 if that was no outage. */
  clientMs: number;
  /** Where the report and the client disagree. */
  problems: string[];
}

/** Queries `server` for what has happened since `startMs`. */
export async function reportedBy(server: LabServer, cluster: LabCluster, startMs: number): Promise<ReportedFault> {
  const { whyReport, missing } = await findOutageReport((query) => server.history(query), {}, buildWhyReport);
  const { client, observer } = cluster;
  const busy = [...client.pauses, ...observer.pauses, ...observer.starved];
  const outages = outagesOf(client.servedMs, busy, startMs, nowMs(), LEAST_MS);
  const longest = outages.sort((a, b) => a.toMs - a.fromMs - (b.toMs - b.fromMs)).at(-1);
  const clientMs = longest ? longest.toMs - longest.fromMs : 0;
  const { story } = whyReport;
  const recent = story !== null && (story.servedMs ?? Infinity) > startMs ? story : null;
  // Without a report there was no outage, but the client may have seen a short gap.
  const spans = recent === null ? [{ leastMs: 0, mostMs: OUTAGE_MS }] : meantBy(recent, {
    intervalMs: AFTER_LAST_HEARTBEAT_MS,
    // A server that can't be queried may have served until its lease ended.
    silentMs: missing.length > 0 ? Infinity : AFTER_LAST_HEARTBEAT_MS,
    switchMs: SWITCH_MS,
  });
  const lateMs = longest
    ? longest.blindMs + observer.pressure.waitedMs(longest.fromMs - STOPPING_MS, longest.fromMs)
    : 0;
  const toleranceMs = TOLERANCE_MS + lateMs;
  const fits = apartMs(spans, { leastMs: clientMs, mostMs: clientMs }) <= toleranceMs;
  return {
    text: renderWhyReport(whyReport, missing, undefined, styleFor(false)),
    clientMs: Math.round(clientMs),
    problems: fits
      ? []
      : [`baton why tells an outage of ${spanText(spans)}, and the client had ${Math.round(clientMs)} ms`],
  };
}
