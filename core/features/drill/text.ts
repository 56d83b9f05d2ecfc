/**
 * Judges whether the outage of a drill (a rehearsed failover) was within the limit, and formats the report of `baton
 * drill`.
 *
 * @module
 */
import { duration, formatMinimum, formatPrecise } from "../../base/durations.ts";
import type { Took } from "../../agent/operations.ts";
import type { DrillMethod } from "../../cluster/reasons/drill.ts";
import type { LongestOutage } from "../../config/longest_outage.ts";
import { renderWhyReport } from "../history/why_text.ts";
import { type Style, wrapped } from "../../base/style.ts";
import type { DrillParams, DrillRun } from "./run_drill.ts";

/** The verdict of a drill. */
export interface DrillVerdict {
  /** The outage for clients, as measured by the probe or else from the servers' histories; null if unknown. */
  outageMs: number | null;
  /** The longest outage with which the drill passes. */
  limitMs: number;
  passed: boolean;
}

/** Returns whether the probe's result counts. If fencing failed and nothing failed over, it measured no failover. */
export function isProbed({ probe, whyReport, fencing }: DrillRun): boolean {
  return probe !== null && (whyReport !== null || fencing?.confirmed !== false);
}

/** The time that a start or stop is assumed to take if none was measured, and the margin for clients to follow. */
const [UNMEASURED_MS, MARGIN_MS] = [15_000, 10_000];

/** Returns the longest outage that is normal for a group. The sum of its timeouts would let nearly every drill pass. */
export function expectedOutageMs(
  { votesMs, silenceMs, fenceMs }: LongestOutage,
  how: DrillMethod,
  took?: Took,
): number {
  const [startMs, stopMs] = [took?.startMs ?? UNMEASURED_MS, took?.stopMs ?? took?.startMs ?? UNMEASURED_MS];
  const ownMs = votesMs + (how === "move" ? 0 : silenceMs + fenceMs);
  return Math.round(ownMs + 2 * (startMs + stopMs) + MARGIN_MS);
}

export function limitOf({ promisedMs, expectedMs, maxOutageMs }: DrillParams): number {
  return Math.min(promisedMs, maxOutageMs ?? expectedMs ?? Infinity);
}

/** Returns whether the outage was within the limit. */
export function verdictOf(params: DrillParams, run: DrillRun): DrillVerdict {
  const { probe, whyReport } = run;
  const measuredMs = isProbed(run) ? probe!.outageMs : whyReport?.story?.outageMs ?? null;
  const outageMs = measuredMs && Math.round(measuredMs);
  const limitMs = limitOf(params);
  return { outageMs, limitMs, passed: outageMs !== null && outageMs <= limitMs };
}

/** Formats the report of a drill. `verbose` selects the full text of its timeline. */
export function drillText(params: DrillParams, run: DrillRun, style: Style, verbose = false): string {
  const { group, how, promisedMs, maxOutageMs } = params;
  const { probe, whyReport, missing, movedBack, shortened, carrier: activeServer } = run;
  const { outageMs, limitMs, passed } = verdictOf(params, run);
  const { story: outageReport } = whyReport ?? {};
  const tooLong = maxOutageMs !== null && (outageMs ?? Infinity) > maxOutageMs;
  const limit = limitMs >= promisedMs
    ? "baton check promises"
    : maxOutageMs === null
    ? "the group's recent times suggest"
    : "--max-outage allows";
  const found = outageMs === null ? "The actual outage is unknown" : `The actual outage was ${formatPrecise(outageMs)}`;
  const paragraphs = [
    ...(outageReport ? [] : [
      `The drill's timeline is not available on this server. ` +
      `To see it, run \`baton why ${group}\` later or on another server.`,
    ]),
    ...(probe === null ? [] : [
      `${
        probe.outageMs === null
          ? "The probe is still failing"
          : probe.outageMs === 0
          ? "The probe saw no outage"
          : `The probe saw an outage of ${formatPrecise(probe.outageMs)}`
      }: ${probe.failed} of ${probe.checks} attempts failed.`,
    ]),
    ...(movedBack
      ? [`The drill ended early: after ${duration(maxOutageMs!)}, ${group} was moved back to ${activeServer}.`]
      : []),
    ...(shortened ? ["The isolation was lifted early because of --max-outage."] : []),
    ...(tooLong && (how === "agent" || how === "power")
      ? [
        `This drill ${
          how === "agent" ? "kills the agent on" : "powers off"
        } ${activeServer}, which Baton can't undo. ` +
        "Baton therefore could not cut the outage short at the --max-outage limit.",
      ]
      : []),
    ...(how === "power" ? [powerText(run)] : []),
  ];
  const verdict = `${passed ? style.good("passed") : style.bad("failed")}: ${limit} an outage of at most ` +
    `${formatMinimum(limitMs)}. ${found}.`;
  return [
    ...(outageReport ? [renderWhyReport(whyReport!, missing, group, style, null, verbose), ""] : []),
    ...[...paragraphs, verdict].flatMap((text) => wrapped(text, "")),
  ].join("\n");
}

function powerText({ carrier: activeServer, fencing }: DrillRun): string {
  if (fencing?.confirmed) return `${activeServer} is powered off. Start it again.`;
  const error = fencing === undefined ? "" : ` (${fencing.message})`;
  return `Fencing has not confirmed that ${activeServer} is off${error}. Check the state of ${activeServer}, and start it ` +
    "again if it is off.";
}
