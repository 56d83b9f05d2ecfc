/**
 * Tracks servers that are present but *not understood*: packets arrive from a server's address, or in its name, but
 * can't be used. The sender has a different cluster key, a second server has the same name, the heartbeats are too
 * large for the network path, or their content is invalid. Such a packet is a *sign* of the server. Its content is
 * ignored, but the server does not count as silent.
 *
 * ## Why a tie-breaker waits for such servers
 *
 * A tie-breaker replaces the votes of silent servers, on the assumption that at most one side of a partition reaches
 * it. Two servers that don't understand each other are not partitioned: both reach the tie-breaker. If each took the
 * other for silent, both would run the group. So the tie-breaker supports no claim while there are signs of another
 * server. Like a heartbeat, a sign counts for the detection time.
 *
 * Let X and Y not understand each other, while signs pass both ways:
 *
 * - A server that was not active when this began does not become active. X sees signs of Y, so X does not claim, and
 *   the same holds for Y.
 * - A server that was active continues with the tie-breaker, and is the only active one. Either the two understood each
 *   other before, or one of them has restarted since and runs nothing.
 *
 * ## Which signs count
 *
 * Signs can be forged, which would delay a failover. A sign is *proven* if it is authenticated with a key of this
 * cluster and echoes something that this server has sent within the detection time; no replay can do that. Proven signs
 * always count. Other signs count only for a server that has not been understood recently. That is enough, because
 * keys, names and configurations change with a start of the agent. (A path can begin to drop large packets while the
 * agents run, but then the signs are proven.) "Recently" is derived as follows:
 *
 * - Y has just started and has understood no server. It becomes active only if no sign of X arrived for the detection
 *   time. So for that time the two were partitioned, and Y reached the tie-breaker. X therefore did not reach it, up to
 *   one lease before Y's claim.
 * - X becomes active with the tie-breaker only after reaching it for the detection time from then on. The last
 *   heartbeat of Y that X understood dates from before Y's start. So from that heartbeat until X could claim while Y is
 *   active, two detection times less one lease pass. A server that has not been understood for that long is treated
 *   like one that never was.
 *
 * That time can't be measured across a stall of this server: its clock may have stood still, and packets that were
 * queued meanwhile seem newer than they are. So a heartbeat counts as being as old as the one that it acknowledges.
 *
 * An operator's confirmation that the server is off ends the wait.
 *
 * ## Signs that pass one way only
 *
 * The server that does not understand the other reports in its heartbeats the time of the latest sign, on the other's
 * clock. It does not claim for the detection time after that. So the tie-breaker may confirm an active server up to
 * that time, just as it may up to the latest heartbeat that a peer has confirmed itself (`tie_breaker.ts`).
 *
 * ## A server that sees no signs
 *
 * All of this requires both servers to notice each other. An agent from before the first cluster version does not (it
 * is `blind`): it takes this server for silent, and claims with the tie-breaker after the detection time. So this
 * server yields: from the first packet of such an agent until the detection time after its last one, it runs no group.
 * This is early enough, because the old agent sends from its start on, and self-fencing takes less than the detection
 * time.
 *
 * The old agent's packets are authenticated but echo nothing of ours, so a replay looks the same. They therefore count
 * only for a server that this agent has never understood, and only with a tie-breaker. Strong votes need no such rule.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { LocalContext } from "../local_context.ts";
import { WARNING_OFFSET } from "../numbers.ts";
import type { AdmittedHeartbeat, Moment } from "./message.ts";
import type { Peers } from "./peers.ts";
import { info, warning } from "../reasons.ts";
import type { Condition, UnusableCause, UnusablePacket } from "../reasons/why.ts";
import { CLOCK_DRIFT } from "../timing.ts";

/** The code for `baton explain`. */
export const UNCLEAR_CODE = 51;
/** The minimum interval between identical log entries, in milliseconds. Unauthenticated senders can trigger them. */
const LOG_INTERVAL_MS = 60_000;

interface Sign {
  cause: UnusableCause;
  message: string;
  /** When the latest sign came, on this server's clock. */
  latestMs: number;
  /** When the latest proven sign came, on this server's clock. */
  provenMs: number;
  /** When the latest proven sign was sent, on its sender's clock. */
  moment: Moment | null;
  /** True if the sign has been logged. */
  told: boolean;
}

/** The signs of servers that are not understood. */
export interface UnusablePacketsState {
  signs: Map<string, Sign>;
  /** Server -> when the latest packet arrived from its agent, if that is too old to notice signs. */
  blindMs: Map<string, number>;
  /** "server cause" -> when it was last logged. */
  toldMs: Map<string, number>;
  /** Servers that an operator has confirmed to be off. Their signs are ignored. */
  excused: Set<string>;
}

/** Returns the state before the first sign. */
export function newUnusablePackets(): UnusablePacketsState {
  return { signs: new Map(), blindMs: new Map(), toldMs: new Map(), excused: new Set() };
}

/** The presence of servers that are not understood. */
export class UnusablePackets {
  constructor(
    private readonly state: UnusablePacketsState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
  ) {}

  /** Notes a packet that was not understood. */
  recordSign({ server, cause, message, moment, echo, blind }: Extract<Event, { type: "unclear" }>): void {
    if (!this.local.others.includes(server)) return;
    const { nowMs } = this.local;
    if (blind) this.state.blindMs.set(server, nowMs);
    const known = this.state.signs.get(server);
    // Don't log a sign of a reachable server, because that means only a bad packet or two. The exception is a second
    // server with the same name.
    const shouldLog = cause === "name" || !this.peers.isReachable(server);
    const key = `${server} ${cause}`;
    if (shouldLog && nowMs - (this.state.toldMs.get(key) ?? -Infinity) >= LOG_INTERVAL_MS) {
      this.state.toldMs.set(key, nowMs);
      const unclear = { code: UNCLEAR_CODE + WARNING_OFFSET, cause, message };
      this.local.log(warning({ kind: "peer-unclear", peer: server, unclear }));
    }
    const proven = this.#echoesRecentPacket(echo);
    this.state.signs.set(server, {
      cause,
      message,
      latestMs: nowMs,
      provenMs: proven ? nowMs : known?.provenMs ?? -Infinity,
      moment: proven ? moment ?? null : known?.moment ?? null,
      told: known?.told === true || shouldLog,
    });
  }

  /**
   * Clears the signs of a server whose heartbeat was accepted. A second server with the same name remains a problem.
   */
  clearSigns({ from }: AdmittedHeartbeat): void {
    this.state.excused.delete(from);
    const sign = this.state.signs.get(from);
    if (!sign || sign.cause === "name") return;
    this.state.signs.delete(from);
    if (!sign.told) return;
    this.state.toldMs.delete(`${from} ${sign.cause}`);
    this.local.log(info({ kind: "peer-understood", peer: from }));
  }

  /** Returns whether the packet echoes something that this server has sent recently, which rules out a replay. */
  #echoesRecentPacket(echo: Moment | undefined): boolean {
    const { incarnation, sentMs, nowMs, spec: { timing } } = this.local;
    return echo !== undefined && echo.incarnation === incarnation && echo.sentMs <= sentMs &&
      nowMs - echo.sentMs < timing.detectionMs;
  }

  /**
   * Returns why `server` counts as present although none of its packets can be used; undefined if it is silent or
   * reachable. A sign counts for `waitMs`.
   */
  latestFrom(server: string, waitMs = this.local.spec.timing.detectionMs): UnusablePacket | undefined {
    if (this.state.excused.has(server) || this.peers.isReachable(server)) return undefined;
    const { nowMs, spec: { timing, killStopMs } } = this.local;
    if (nowMs - this.peers.lastInvalidMs(server) < waitMs) return { cause: "impossible" };
    const sign = this.state.signs.get(server);
    if (!sign) return undefined;
    // No group has a longer lease than this.
    const leaseMs = timing.leaseMs + Math.max(0, timing.stopMs - (killStopMs ?? Infinity));
    const wasUnderstoodRecently =
      this.peers.maxHeartbeatAgeMs(server) < (2 * timing.detectionMs - leaseMs) * (1 - 2 * CLOCK_DRIFT);
    const sinceMs = wasUnderstoodRecently ? sign.provenMs : sign.latestMs;
    return nowMs - sinceMs < waitMs ? { cause: sign.cause, message: sign.message } : undefined;
  }

  /** Returns why this server must not run any group; undefined unless an agent too old to notice signs is present. */
  whyMustYield(): Condition | undefined {
    const { nowMs, spec: { tieBreaker, timing } } = this.local;
    if (!tieBreaker) return undefined;
    for (const [to, ms] of this.state.blindMs) {
      if (nowMs - ms >= timing.detectionMs || this.peers.everHeard(to) || this.state.excused.has(to)) continue;
      return { kind: "yields", to };
    }
    return undefined;
  }

  /**
   * Returns the latest sign within the detection time for the status, even if it delays nothing; null if there is none.
   */
  view(server: string): { cause: UnusableCause; message: string } | null {
    const sign = this.state.signs.get(server);
    if (!sign || this.local.nowMs - sign.latestMs >= this.local.spec.timing.detectionMs) return null;
    if (sign.cause !== "name" && this.peers.isReachable(server)) return null;
    return { cause: sign.cause, message: sign.message };
  }

  /** Records an operator's confirmation that the server is off. Returns false if nothing was waiting for that. */
  confirmOff(server: string): boolean {
    if (this.latestFrom(server) === undefined) return false;
    this.state.excused.add(server);
    return true;
  }

  /** Returns, for the heartbeat, the time of the latest proven sign of each server that is not understood. */
  forHeartbeat(): Record<string, Moment> {
    const moments: Record<string, Moment> = {};
    for (const [server, { provenMs, moment }] of this.state.signs) {
      if (!moment || this.state.excused.has(server)) continue;
      if (this.local.nowMs - provenMs < this.local.spec.timing.detectionMs) moments[server] = moment;
    }
    return moments;
  }
}
