/**
 * The state that `peers.ts` keeps of each other server.
 *
 * @module
 */
import type { Local } from "../local.ts";
import type { DetectionPromise } from "./detection_promise.ts";
import type { Ack, AdmittedHeartbeat } from "./message.ts";

/** The knowledge of one other server. */
export interface Peer {
  name: string;
  /** The latest heartbeat; null until the first in this server's life. */
  heartbeat: AdmittedHeartbeat | null;
  /** When its silence began to count, on this server's clock. */
  heardMs: number;
  /** When it became a server of the file that runs here. */
  bornMs: number;
  /** When its latest heartbeat was taken in. */
  takenMs: number;
  /** True if this server has stood still for an unknown time, and has taken in no heartbeat since. */
  lost: boolean;
  /** When its silence last began anew without a heartbeat, for example because this server got another vote. */
  anewMs: number;
  /** Since when its heartbeats waive a lease (`votes/waivers.ts`); Infinity if the latest one does not. */
  waivesMs: number;
  /** When it last confirmed a later heartbeat than before. */
  advancedMs: number;
  /** When the first heartbeat of the current unbroken run was taken in. */
  sinceMs: number;
  /** The latest heartbeat of an incarnation that has yet to prove that it is alive. */
  candidate: Ack | null;
  /** Incarnations that others have followed, or whose switch has reported their death; the latest last. */
  former: string[];
  /** The heartbeats of that incarnation; null if there are none, or only overtaken ones. */
  knock: Knock | null;
  /** True if the journal knows that the server is silent. */
  silent: boolean;
  /** True if the journal knows that its heartbeats can't be true. */
  doubted: boolean;
  /** When its latest heartbeat came that can't be true. */
  doubtedMs: number;
}

/**
 * The heartbeats of an incarnation that has yet to prove that it is alive. A recording ends, but a deaf server goes on.
 */
interface Knock {
  incarnation: string;
  sequence: number;
  sinceMs: number;
  latestMs: number;
}

/** Returns the state of a server that has just started; `detectionPromise` is its own. */
export function newPeers(local: Local, detectionPromise: DetectionPromise): Map<string, Peer> {
  return new Map(local.others.map((name) => [name, newPeer(name, local.startedMs, detectionPromise.moreMs)]));
}

/** Returns a server that was never heard. Its silence counts from `moreMs` after `bornMs`. */
export function newPeer(name: string, bornMs: number, moreMs: number): Peer {
  return {
    name,
    heartbeat: null,
    heardMs: bornMs + moreMs,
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
