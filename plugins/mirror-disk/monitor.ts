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
import { normal, type Verdict } from "../../core/plugin/verdict.ts";
import { recentState, recentStatistics, splitBrainsIn } from "./commands.ts";
import { assessMirror, type MirrorHealth } from "./health.ts";
import { stalledMs } from "./progress.ts";
import { minorsOf } from "./state.ts";
import { stuckMs } from "./stuck_writes.ts";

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
    const text = await recentStatistics({ ...context, name });
    const peerNodeId = / peer-node-id:(\d+)/.exec(text)?.[1];
    const measurements = {
      remainingKiB: health.remainingKiB,
      samePercent: health.samePercent,
      connected: state?.peer.connection === "Connected" ? 1 : 0,
      stalled: stalled ? 1 : 0,
      here: COLOUR_NUMBERS[own],
      there: COLOUR_NUMBERS[other],
      // For `baton mirror create` on the other server.
      ...peerNodeId === undefined ? {} : { peerNodeId: Number(peerNodeId) },
    };
    if (state?.role === "Primary" && state.minor !== undefined) {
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
