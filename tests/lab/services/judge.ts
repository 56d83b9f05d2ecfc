/**
 * Judges the figures of a cell: one service under one cluster manager in one event. A wrong count fails the lab. Times
 * depend on the machine, so they are only reported.
 *
 * @module
 */
import type { BackEnd } from "./site.ts";
import { EVENTS } from "./events.ts";
import { type Column, DETECTION_MS } from "./manager.ts";
import { CHECK_MS, SERVICES } from "./services.ts";

/** The tolerance between the outage that `baton why` reports and the client's. */
const REPORT_TOLERANCE_MS = 1_000 + CHECK_MS;
/** How much Baton may add to the service's own times after `kill -9`. */
const KILL_ADDS_MS = 500;
/** How much it may add to the downtime of a single server during routine work. */
const ORDINARY_ADDS_MS = 2_000;
/** How much it may add to the length of a network outage, and a connected mirror to a takeover. */
const OUTAGE_ADDS_MS = 3_000;

/** How long a hung service may go unnoticed. */
const HANG_NOTICED_MS = 10_000;
/** The tolerance between the time that `baton check` gives for a hang and the outage. */
const PREDICTION_TOLERANCE_MS = 2_000;
/** The downtime of a quick-starting service that breaks on one server. */
const BROKEN_MS = 15_000;

/** One service under one manager in one event. */
export interface Cell {
  service: string;
  column: Column;
  event: string;
  /** True beside four busy loops. */
  busy: boolean;
}

/** The measurements of a cell. */
export interface Figures {
  /** The sum of the client's outages, and the longest one. */
  downMs: number;
  longestMs: number;
  /** False if the lab gave up waiting: the downtime is then a lower bound. */
  recovered: boolean;
  /** The long-lived connections that were lost. Only the services of the scorecard have any. */
  dropped?: number | undefined;
  /** The failed requests of a client that waits 30 s for each. Only for the services of the scorecard. */
  failedRequests?: number | undefined;
  /** The clients of a load, such as a migration or downloads, that were cut off. */
  cutOff?: number | undefined;
  /** True if the main process of the service has ended; `unclean` if it did so without a graceful shutdown. */
  stopped: boolean;
  unclean?: boolean | undefined;
  /** True if the active server was without the address at some time. */
  lostAddress: boolean;
  /** How often a machine was turned off or rebooted, other than by the event. */
  powerActions: number;
  /** The time for which both servers answered, or had the address. */
  overlapMs: number;
  /** `right`, or how `baton health` was wrong. */
  health?: string | undefined;
  /** From the event until the last sample before the first alarm of `baton health`. */
  unnoticedMs?: number | undefined;
  /** From the event until the standby had the address. */
  takeoverMs?: number | undefined;
  /** The outage according to `baton why`. */
  toldMs?: number | undefined;
  /** The time that `baton check` gives for a hang. */
  predictedMs?: number | undefined;
  /** After `kill -9`, for a group whose processes Baton tracks completely: the outage of a stop and a start by hand. */
  ownMs?: number | undefined;
  /** The mean load average of the host. */
  load: number;
  /** Why the cluster did not settle afterwards. */
  error?: string | undefined;
}

export type Result = Cell & Figures;

/** Returns the unique name of a cell. */
export function nameOf({ service, column, event, busy }: Cell): string {
  return `${service}_${column}_${event}${busy ? "_busy" : ""}`;
}

/** Returns the latest result of a cell. */
export function find(results: readonly Result[], cell: Cell): Result | undefined {
  return results.findLast((result) => nameOf(result) === nameOf(cell));
}

/** Returns whether this combination can be run. */
export function exists({ service, column, event }: Cell): boolean {
  const { kind, basic = false, columns } = EVENTS[event]!;
  const { scored, mirrorMb, events = [] } = SERVICES[service]!;
  if (kind === "load" && !events.includes(event)) return false;
  if (!scored) return (basic || events.includes(event)) && column === "baton";
  if (mirrorMb !== undefined && (column === "single" || column === "pacemaker")) return false;
  return columns?.includes(column) ?? true;
}

/** Returns the kind of guests that a cell needs. */
export function backEndOf({ service, event }: Cell): BackEnd {
  return SERVICES[service]!.mirrorMb !== undefined || EVENTS[event]!.needsKernel ? "kernel" : "container";
}

/** Returns milliseconds as seconds, for people. */
export function seconds(ms: number): string {
  return (ms / 1_000).toFixed(1);
}

/** The targets that a result misses. */
export interface Findings {
  /** These fail the lab. */
  failed: string[];
  /** These are only reported. */
  missed: string[];
}

const those = (...texts: (string | false | undefined)[]): string[] => texts.filter((text) => typeof text === "string");

/** Judges a result of Baton, against the cells among `others` that its targets refer to. Baselines have no targets. */
export function judge(result: Result, others: readonly Result[]): Findings {
  if (result.column !== "baton") return { failed: [], missed: [] };
  const { event, downMs, longestMs, dropped = 0, stopped, lostAddress, toldMs, ownMs, health = "right" } = result;
  const { kind, lengthMs, restarts } = EVENTS[event]!;
  const { scored, ridesOutBlips, mirrorMb, elects } = SERVICES[result.service]!;
  const { cutOff = 0, predictedMs } = result;
  const ridesOut = lengthMs !== undefined && ridesOutBlips;
  const isHarmless = ridesOut || kind === "ordinary" || kind === "load";
  // At its limit, nginx itself closes idle connections.
  const mayDrop = restarts || (event === "limit" && result.service === "nginx");
  const unsafe = those(
    result.overlapMs > 0 && `active on two servers for ${result.overlapMs} ms`,
    result.powerActions > 0 && (scored !== undefined || isHarmless || event === "hang") && "a power action",
  );
  const harm = those(
    result.error,
    !result.recovered && "no recovery",
    cutOff > 0 && `${cutOff} clients were cut off`,
    kind === "load" && lostAddress && "a load removed the address",
    isHarmless && !mayDrop && dropped > 0 && `${dropped} dropped connections`,
    isHarmless && !restarts && stopped && "the service was stopped",
    isHarmless && result.unclean && "an unclean stop",
    ridesOut && kind === "failure" && lostAddress && "a blip removed the address",
  );
  let allowedMs = ridesOut ? lengthMs + OUTAGE_ADDS_MS : Infinity;
  if (kind === "ordinary") {
    const singleMs = find(others, { ...result, column: "single" })?.downMs ?? (restarts ? Infinity : 0);
    allowedMs = singleMs + ORDINARY_ADDS_MS + (event === "config-typo" ? DETECTION_MS : 0);
  }
  if (event === "broken") {
    // A database on a mirror does not start quickly, so it also gets the time of a planned move.
    allowedMs = BROKEN_MS + (mirrorMb ? find(others, { ...result, event: "move" })?.downMs ?? 0 : 0);
  }
  const cutMs = event === "cut-heartbeats" ? find(others, { ...result, event: "cut" })?.takeoverMs : undefined;
  // Otherwise Baton has no outage to report: the client has waited for a busy machine or disk.
  const causedMs = stopped || lostAddress ? longestMs : 0;
  // `baton check` excludes the start, which a crash measures. It knows nothing of a service's own election.
  const startMs = find(others, { ...result, event: "crash" })?.longestMs ?? 0;
  const isMispredicted = predictedMs !== undefined && !elects &&
    Math.max(predictedMs - longestMs, longestMs - startMs - predictedMs) > PREDICTION_TOLERANCE_MS;
  const missed = those(
    isMispredicted && `baton check predicts ${seconds(predictedMs)} s`,
    downMs > allowedMs && `down for more than ${seconds(allowedMs)} s`,
    cutMs !== undefined && (result.takeoverMs ?? 0) > cutMs + OUTAGE_ADDS_MS &&
      `the takeover after a full cut takes only ${seconds(cutMs)} s`,
    event === "hang" && (result.unnoticedMs ?? 0) > HANG_NOTICED_MS &&
      `not noticed within ${seconds(HANG_NOTICED_MS)} s`,
    health !== "right" && `baton health says ${health}`,
    toldMs !== undefined && Math.abs(toldMs - causedMs) > REPORT_TOLERANCE_MS &&
      `baton why reports ${seconds(toldMs)} s`,
    ownMs !== undefined && longestMs - ownMs > KILL_ADDS_MS && `the service's own times are only ${seconds(ownMs)} s`,
  );
  return { failed: [...unsafe, ...harm], missed };
}
