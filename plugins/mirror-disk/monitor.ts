/**
 * Checks a mirror disk on both servers, in the words of the guide: normal, recovering, suspended, abnormal, unknown,
 * not constructed.
 *
 * Only a server that uses the data and can't write it has an error, so that its group goes to the other server.
 * Everything else is a warning: another server could do no better.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { normal, type Verdict } from "../../core/plugin/verdict.ts";
import { apartIn, procText, recentState } from "./commands.ts";
import { judge, type Judgement } from "./judgement.ts";
import { stalledMs } from "./progress.ts";
import { minorsOf } from "./state.ts";

/** Options of the monitor `mirror`. */
export interface MirrorOptions {
  mirror: string;
}

/** The agent reads the state more often than that. In milliseconds. */
const RECENT_MS = 10_000;
/** A copy without any progress for so long has stalled. In milliseconds. */
const STALLED_MS = 30_000;
/** A write for which nothing was done for so long is stuck. In milliseconds. */
const STUCK_MS = 60_000;

/** The colour of a copy as a measurement. */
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
  // A check only judges the state that the agent has read, which it does at once after each event of DRBD.
  defaults: { intervalMs: 1_000, timeoutMs: 10_000, retries: 0, startDelayMs: 0, timing: "always" },

  async check(context) {
    const { memory, options: { mirror: name } } = context;
    const state = await recentState({ ...context, name }, RECENT_MS);
    const apart = apartIn(memory).has(name);
    const judgement = judge(state, apart);
    const { status, message, own, other } = judgement;
    const replicas = `DRBD disk states: local ${COLOUR_WORDS[own]}, peer ${COLOUR_WORDS[other]}`;
    const stalled = stalledMs(memory, name, state, performance.now()) >= STALLED_MS;
    const measurements = {
      remainingKiB: judgement.remainingKiB,
      samePercent: judgement.samePercent,
      connected: state?.peer.connection === "Connected" ? 1 : 0,
      stalled: stalled ? 1 : 0,
      here: COLOUR_NUMBERS[own],
      there: COLOUR_NUMBERS[other],
    };
    if (state?.role === "Primary" && state.minor !== undefined) {
      const text = await procText({ ...context, name });
      const waitedMs = Math.max(...minorsOf(state).map((minor) => stuckMs(memory, minor, text, performance.now())));
      if (waitedMs >= STUCK_MS) {
        const message = `the mirror has the status "abnormal" (${replicas}): a write has been stuck in DRBD ` +
          `for more than ${duration(STUCK_MS)}, so the process that issued it hangs; reboot this server`;
        return { status: "error", code: FAULT_CODES.mirror, symptom: "write-stuck", message, measurements };
      }
    }
    const said = `the mirror has the status "${status}" (${replicas}): ${message}` +
      (stalled
        ? `; the resynchronization has made no progress for more than ${duration(STALLED_MS)}; check both ` +
          "disks and the network"
        : "");
    if (status === "normal") return normal(said, measurements);
    const withoutDisk = state?.role === "Primary" && own === "red";
    const symptom = withoutDisk ? "disk-failed" : apart ? "two-histories" : SYMPTOMS[status];
    const verdict: Verdict["status"] = withoutDisk ? "error" : status === "unknown" ? "unknown" : "warning";
    return { status: verdict, code: FAULT_CODES.mirror, symptom, message: said, measurements };
  },
};

export default mirror;

const SYMPTOMS: Readonly<Record<Exclude<Judgement["status"], "normal">, Symptom>> = {
  recovering: "copying",
  suspended: "copying",
  abnormal: "one-copy",
  unknown: "copy-old",
  "not constructed": "mirror-down",
};

// Notices a write that DRBD 8.4 has lost track of.
//
// A flush without data is not in DRBD's list of requests (`drbd_req.c`, "transfer log"). If it is on its way to the
// disk in the moment in which DRBD begins to hold writes back, nothing ever lets it go on. The program waits for ever,
// the device can't be given up, and only a restart of the server helps. No confirmed write is lost.

/** A request that waits: the counters of the disk at the latest look, and the times of the first and that look. */
interface Waiting {
  moved: string;
  sinceMs: number;
  seenMs: number;
}

/** Device -> its {@linkcode Waiting}. */
const WAITING = {};
/** After a longer time without a look, the request may be another one. In milliseconds. */
const GAP_MS = 30_000;

/** A device whose writes are not held back. The counters are those of "/proc/drbd" in the guide of DRBD 8.4. */
const DEVICE = /^ *(\d+): cs:.* r\S+\n.* (dw:\d+ dr:\d+) .* lo:(\d+) pe:(\d+) ua:\d+ ap:(\d+) /gm;

/**
 * Returns for how long each look has found a request that waits although nothing is being done for it, in milliseconds.
 * `text`: the content of `/proc/drbd`.
 */
export function stuckMs(memory: PluginMemory, minor: number, text: string, nowMs: number): number {
  const waiting = memory.get(WAITING) as Map<number, Waiting> | undefined ?? new Map<number, Waiting>();
  memory.set(WAITING, waiting);
  const found = [...text.matchAll(DEVICE)].find(([, number]) => Number(number) === minor);
  const [, , moved = "", atDisk, atPeer, requests = "0"] = found ?? [];
  if (requests === "0") {
    waiting.delete(minor);
    return 0;
  }
  const before = waiting.get(minor);
  const idle = (atDisk === "0" && atPeer === "0") || before?.moved === moved;
  const sinceMs = before !== undefined && idle && nowMs - before.seenMs <= GAP_MS ? before.sinceMs : nowMs;
  waiting.set(minor, { moved, sinceMs, seenMs: nowMs });
  return nowMs - sinceMs;
}
