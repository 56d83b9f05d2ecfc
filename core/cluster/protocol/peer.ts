/**
 * The state that the failure detector (`peers.ts`) keeps for each other server. An *incarnation* is one run of that
 * server's agent. All times are on this server's clock.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { PromisedDetectionTime } from "./promised_detection_time.ts";
import type { Ack, AdmittedHeartbeat, Moment } from "./message.ts";

/** This server's knowledge of one other server. */
export interface Peer {
  name: string;
  /** The latest accepted heartbeat; null until the first since this agent started. */
  heartbeat: AdmittedHeartbeat | null;
  /** Its last heartbeat before a silence of a detection time; null once a later one is known to be recent. */
  beforeSilence: Moment | null;
  /** The time from which its silence counts. */
  heardMs: number;
  /** When it was added to the configuration that runs here. */
  bornMs: number;
  /** When its latest heartbeat was accepted. */
  takenMs: number;
  /** True if this server has stalled for an unknown time, and has accepted no heartbeat from the peer since. */
  lost: boolean;
  /** When its silence was last reset without a heartbeat, for example because this server received another vote. */
  anewMs: number;
  /** Since when its heartbeats have waived a lease (`votes/lease_waivers.ts`); Infinity if the latest one does not. */
  waivesMs: number;
  /** When it last acknowledged a newer heartbeat than before. */
  advancedMs: number;
  /** Since when it has been continuously reachable. */
  sinceMs: number;
  /** The latest heartbeat of an incarnation that has yet to prove that it is alive. */
  candidate: Ack | null;
  /** Incarnations that have been superseded, or reported dead by their dead man's switch; the latest is last. */
  former: string[];
  /** The heartbeats of the incarnation in `candidate`; null if there are none, or only outdated ones. */
  knock: UnverifiedHeartbeats | null;
  /** True if it has been logged that the server is unreachable. */
  silent: boolean;
  /** True if it has been logged that its heartbeats are invalid: they acknowledge something that was never sent. */
  doubted: boolean;
  /** When its latest invalid heartbeat arrived. */
  doubtedMs: number;
}

/**
 * The heartbeats of an incarnation that has yet to prove that it is alive. A replay comes to an end, whereas a live
 * server that receives nothing from this one keeps sending.
 */
interface UnverifiedHeartbeats {
  incarnation: string;
  sequence: number;
  sinceMs: number;
  latestMs: number;
}

/** Returns the peers of a server that has just started. `promisedDetectionTime` is that server's own. */
export function newPeers(local: LocalContext, promisedDetectionTime: PromisedDetectionTime): Map<string, Peer> {
  return new Map(local.others.map((name) => [name, newPeer(name, local.startedMs, promisedDetectionTime.excessMs)]));
}

/** Returns a peer from which no heartbeat has arrived yet. Its silence counts from `extraWaitMs` after `bornMs`. */
export function newPeer(name: string, bornMs: number, extraWaitMs: number): Peer {
  return {
    name,
    heartbeat: null,
    beforeSilence: null,
    heardMs: bornMs + extraWaitMs,
    bornMs,
    takenMs: -Infinity,
    lost: false,
    anewMs: -Infinity,
    waivesMs: Infinity,
    sinceMs: Infinity,
    advancedMs: -Infinity,
    candidate: null,
    former: [],
    knock: null,
    silent: false,
    doubted: false,
    doubtedMs: -Infinity,
  };
}
