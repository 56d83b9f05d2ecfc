/**
 * The `mirror-disk` monitor, which runs on both servers. It reports the status of a DRBD mirror in EXPRESSCLUSTER's
 * terms: normal, recovering, suspended, abnormal, unknown, not constructed.
 *
 * Only a primary that can't write the data reports an error, so that its group fails over. Everything else is a
 * warning, because the other server could do no better.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { normal, type Verdict } from "../../core/plugin/verdict.ts";
import { procText, recentState, splitBrainsIn } from "./commands.ts";
import { assessMirror, type MirrorHealth } from "./health.ts";
import { stalledMs } from "./progress.ts";
import { minorsOf } from "./state.ts";

/** Options of the `mirror-disk` monitor. */
export interface MirrorOptions {
  mirror: string;
}

/** The maximum age of a cached state. The agent reads the state more often than that. */
const MAX_STATE_AGE_MS = 10_000;
/** A resynchronization without progress for this long has stalled. */
const STALLED_AFTER_MS = 30_000;
/** A write without progress for this long is stuck. */
const STUCK_AFTER_MS = 60_000;

/** Encodes the colour of a replica as a measurement. */
const COLOUR_NUMBERS = { gray: 0, red: 1, yellow: 2, green: 3 } as const;

/** The meaning of a colour, for messages. */
const COLOUR_WORDS = {
  gray: "unknown",
  red: "outdated or unusable",
  yellow: "resyncing",
  green: "up to date",
} as const;

const mirror: MonitorPlugin<MirrorOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks the state of both replicas of a mirror disk, and how much data remains to be synchronized.",
  options: {
    mirror: { type: "string", required: true, description: "name of the mirror-disk resource to monitor" },
  },
  // A check is cheap: it uses the state that the agent has cached, and refreshes right after each DRBD event.
  defaults: { intervalMs: 1_000, timeoutMs: 10_000, retries: 0, startDelayMs: 0, timing: "always" },

  async check(context) {
    const { memory, options: { mirror: name } } = context;
    const state = await recentState({ ...context, name }, MAX_STATE_AGE_MS);
    const isSplitBrain = splitBrainsIn(memory).has(name);
    const health = assessMirror(state, isSplitBrain);
    const { status, message, own, other } = health;
    const replicas = `DRBD disk states: local ${COLOUR_WORDS[own]}, peer ${COLOUR_WORDS[other]}`;
    const stalled = stalledMs(memory, name, state, performance.now()) >= STALLED_AFTER_MS;
    const measurements = {
      remainingKiB: health.remainingKiB,
      samePercent: health.samePercent,
      connected: state?.peer.connection === "Connected" ? 1 : 0,
      stalled: stalled ? 1 : 0,
      here: COLOUR_NUMBERS[own],
      there: COLOUR_NUMBERS[other],
    };
    if (state?.role === "Primary" && state.minor !== undefined) {
      const text = await procText({ ...context, name });
      const waitedMs = Math.max(...minorsOf(state).map((minor) => stuckMs(memory, minor, text, performance.now())));
      if (waitedMs >= STUCK_AFTER_MS) {
        const message = `the mirror has the status "abnormal" (${replicas}): a write has been stuck in DRBD ` +
          `for more than ${duration(STUCK_AFTER_MS)}, so the process that issued it hangs; reboot this server`;
        return { status: "error", code: FAULT_CODES.mirror, symptom: "write-stuck", message, measurements };
      }
    }
    const summary = `the mirror has the status "${status}" (${replicas}): ${message}` +
      (stalled
        ? `; the resynchronization has made no progress for more than ${duration(STALLED_AFTER_MS)}; check both ` +
          "disks and the network"
        : "");
    if (status === "normal") return normal(summary, measurements);
    const withoutDisk = state?.role === "Primary" && own === "red";
    const symptom = withoutDisk ? "disk-failed" : isSplitBrain ? "two-histories" : SYMPTOMS[status];
    const verdict: Verdict["status"] = withoutDisk ? "error" : status === "unknown" ? "unknown" : "warning";
    return { status: verdict, code: FAULT_CODES.mirror, symptom, message: summary, measurements };
  },
};

export default mirror;

const SYMPTOMS: Readonly<Record<Exclude<MirrorHealth["status"], "normal">, Symptom>> = {
  recovering: "copying",
  suspended: "copying",
  abnormal: "one-copy",
  unknown: "copy-old",
  "not constructed": "mirror-down",
};

// Detects a write that DRBD 8.4 has lost track of.
//
// A flush without data is not in DRBD's list of requests (`drbd_req.c`, "transfer log"). If it is on its way to the
// disk just when DRBD suspends writes, nothing ever resumes it. The process waits forever, the device can't be
// released, and only a reboot helps. No acknowledged write is lost.

/** A pending request: the disk's I/O counters at the latest check, and the times of the first and the latest check. */
interface PendingRequest {
  ioCounters: string;
  sinceMs: number;
  seenMs: number;
}

/** Memory key. Maps a device to its {@linkcode PendingRequest}. */
const PENDING_REQUESTS = {};
/** After a longer gap between two checks, the pending request may be a different one. */
const MAX_CHECK_GAP_MS = 30_000;

/** Matches a device whose writes are not suspended. The DRBD 8.4 User's Guide describes the counters ("/proc/drbd"). */
const DEVICE = /^ *(\d+): cs:.* r\S+\n.* (dw:\d+ dr:\d+) .* lo:(\d+) pe:(\d+) ua:\d+ ap:(\d+) /gm;

/**
 * Returns for how many milliseconds consecutive checks have found a pending request that makes no progress. `text` is
 * the content of `/proc/drbd`.
 */
export function stuckMs(memory: PluginMemory, minor: number, text: string, nowMs: number): number {
  const pending = memory.get(PENDING_REQUESTS) as Map<number, PendingRequest> | undefined ??
    new Map<number, PendingRequest>();
  memory.set(PENDING_REQUESTS, pending);
  const found = [...text.matchAll(DEVICE)].find(([, number]) => Number(number) === minor);
  const [, , ioCounters = "", atDisk, atPeer, requests = "0"] = found ?? [];
  if (requests === "0") {
    pending.delete(minor);
    return 0;
  }
  const before = pending.get(minor);
  const idle = (atDisk === "0" && atPeer === "0") || before?.ioCounters === ioCounters;
  const sinceMs = before !== undefined && idle && nowMs - before.seenMs <= MAX_CHECK_GAP_MS ? before.sinceMs : nowMs;
  pending.set(minor, { ioCounters, sinceMs, seenMs: nowMs });
  return nowMs - sinceMs;
}
