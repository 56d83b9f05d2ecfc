/**
 * Servers that are there but not understood. Packets arrive from the address of such a server, or in its name, but this
 * server can't use them: the sender has another key, a second server has the same name, the heartbeats are too large
 * for the path, or their content can't be true. This server believes none of them, but they are not silence.
 *
 * ## Why a weak vote waits for them
 *
 * A tie-breaker stands in for silent servers, on the assumption that at most one side of a partition reaches it. Two
 * servers that don't *understand* each other are not cut off: both reach the tie-breaker. If each took the other for
 * silent, both would carry. So the tie-breaker does not support a claim while there are signs of another server. A sign
 * counts for the detection time, as a heartbeat does.
 *
 * Let X and Y not understand each other, while signs pass both ways:
 *
 * - A server that did not carry when this began does not begin. X sees signs of Y, so X does not claim, and the same
 *   holds for Y.
 * - A server that carried goes on with the tie-breaker, and is the only carrier. Before, the two understood each other,
 *   or one of them has restarted since and carries nothing.
 *
 * ## Which signs count
 *
 * Somebody can invent signs, and so delay a failover. A sign is proven if it was made with a key of this cluster and
 * repeats something that this server has sent within the detection time; no recording can do that. Proven signs always
 * count. Others count only for a server of which nothing has been understood lately. That is enough, because keys,
 * names and files change with a start. (A path can become too narrow while servers run, but then the signs are proven.)
 *
 * - Y has just started and has understood nobody. It begins only if no sign of X came for the detection time. So for
 *   that time the two were cut off from each other, and Y reached the tie-breaker. X did not reach it, up to a lease
 *   before Y's claim.
 * - X begins with the tie-breaker only when it has reached it for the detection time since then. The last thing that X
 *   understood of Y is from before Y's start. So from there to a claim of X beside Y, two detection times pass, less a
 *   lease. A server that was not understood for so long counts as one that never was.
 *
 * A clock that stood still does not tell how long that is. Neither does the arrival of packets that waited while a
 * process stood still: a heartbeat is as old as the one that it answers.
 *
 * An operator who has made sure that the server is off ends the waiting.
 *
 * ## Signs that pass one way only
 *
 * The server that does not understand the other says in its heartbeats up to when it had signs of it, by the clock of
 * the other. It does not claim for the detection time after that. So the tie-breaker may confirm a carrier up to there,
 * just as it may up to the latest heartbeat that a peer has confirmed itself (`tie_breaker.ts`).
 *
 * ## A server that sees no signs
 *
 * All of this needs both servers to notice each other. An agent from before the first cluster version does not: it is
 * *blind*, takes this server for silent, and claims with the tie-breaker after the detection time. So this server
 * yields. From the first packet of such an agent until the detection time after its last one, it carries nothing. The
 * blind agent sends from its start on, and an emergency stop takes less than the detection time.
 *
 * Its packets have the key, but repeat nothing of ours, so a recording looks the same. Therefore they count only for a
 * server that this agent has never understood, and only with a tie-breaker. Sound votes need no such rule.
 *
 * @module
 */
import type { Event } from "../events.ts";
import type { Local } from "../local.ts";
import { WARNING_OFFSET } from "../numbers.ts";
import type { AdmittedHeartbeat, Moment } from "./message.ts";
import type { Peers } from "./peers.ts";
import { info, warning } from "../reasons.ts";
import type { Condition, Obscurity, Unclear } from "../reasons/why.ts";
import { CLOCK_DRIFT } from "../timing.ts";

/** The number for `baton explain`. */
export const UNCLEAR_CODE = 51;
/** The journal gets the same message only after this time, in milliseconds, because strangers can cause it. */
const QUIET_MS = 60_000;

interface Sign {
  cause: Obscurity;
  message: string;
  /** When the latest sign came, on this server's clock. */
  latestMs: number;
  /** When the latest proven sign came, on this server's clock. */
  provenMs: number;
  /** The moment of the latest proven sign, on the clock of its sender. */
  moment: Moment | null;
  /** True if the journal knows of the sign. */
  told: boolean;
}

/** The signs of servers that are not understood. */
export interface PresenceState {
  signs: Map<string, Sign>;
  /** When the latest packet of each blind server came. */
  blindMs: Map<string, number>;
  /** When the journal was told of a server and a cause. */
  toldMs: Map<string, number>;
  /** Servers that are off by the word of an operator, whatever comes from there. */
  excused: Set<string>;
}

/** Returns the state before the first sign. */
export function newPresence(): PresenceState {
  return { signs: new Map(), blindMs: new Map(), toldMs: new Map(), excused: new Set() };
}

/** The presence of servers that are not understood. */
export class Presence {
  constructor(private readonly state: PresenceState, private readonly local: Local, private readonly peers: Peers) {}

  /** Notes a packet that was not understood. */
  recordSign({ server, cause, message, moment, echo, blind }: Extract<Event, { type: "unclear" }>): void {
    if (!this.local.others.includes(server)) return;
    const { nowMs } = this.local;
    if (blind) this.state.blindMs.set(server, nowMs);
    const known = this.state.signs.get(server);
    // A server that is otherwise understood has only lost a packet or two, unless another server has its name.
    const tell = cause === "name" || !this.peers.fresh(server);
    const key = `${server} ${cause}`;
    if (tell && nowMs - (this.state.toldMs.get(key) ?? -Infinity) >= QUIET_MS) {
      this.state.toldMs.set(key, nowMs);
      const unclear = { code: UNCLEAR_CODE + WARNING_OFFSET, cause, message };
      this.local.say(warning({ kind: "peer-unclear", peer: server, unclear }));
    }
    const proven = this.#isProof(echo);
    this.state.signs.set(server, {
      cause,
      message,
      latestMs: nowMs,
      provenMs: proven ? nowMs : known?.provenMs ?? -Infinity,
      moment: proven ? moment ?? null : known?.moment ?? null,
      told: known?.told === true || tell,
    });
  }

  /**
   * Notes that a heartbeat was understood, so earlier signs are over. A second server with the same name stays a
   * problem.
   */
  heard({ from }: AdmittedHeartbeat): void {
    this.state.excused.delete(from);
    const sign = this.state.signs.get(from);
    if (!sign || sign.cause === "name") return;
    this.state.signs.delete(from);
    if (!sign.told) return;
    this.state.toldMs.delete(`${from} ${sign.cause}`);
    this.local.say(info({ kind: "peer-understood", peer: from }));
  }

  /** Returns whether the packet repeats something that this server has sent lately, so it was made just now. */
  #isProof(echo: Moment | undefined): boolean {
    const { incarnation, sentMs, nowMs, spec: { timing } } = this.local;
    return echo !== undefined && echo.incarnation === incarnation && echo.sentMs <= sentMs &&
      nowMs - echo.sentMs < timing.detectionMs;
  }

  /**
   * Returns why `server` is not silent although nothing of it is understood. Undefined if it is silent, or understood.
   * A sign counts for `waitMs`.
   */
  there(server: string, waitMs = this.local.spec.timing.detectionMs): Unclear | undefined {
    if (this.state.excused.has(server) || this.peers.fresh(server)) return undefined;
    const { nowMs, spec: { timing, killStopMs } } = this.local;
    if (nowMs - this.peers.doubtedMs(server) < waitMs) return { cause: "impossible" };
    const sign = this.state.signs.get(server);
    if (!sign) return undefined;
    // No group has a longer lease than this.
    const leaseMs = timing.leaseMs + Math.max(0, timing.stopMs - (killStopMs ?? Infinity));
    const lately = this.peers.understoodMs(server) < (2 * timing.detectionMs - leaseMs) * (1 - 2 * CLOCK_DRIFT);
    const sinceMs = lately ? sign.provenMs : sign.latestMs;
    return nowMs - sinceMs < waitMs ? { cause: sign.cause, message: sign.message } : undefined;
  }

  /** Returns why this server may carry nothing; undefined if no blind server is there. */
  yields(): Condition | undefined {
    const { nowMs, spec: { tieBreaker, timing } } = this.local;
    if (!tieBreaker) return undefined;
    for (const [to, ms] of this.state.blindMs) {
      if (nowMs - ms >= timing.detectionMs || this.peers.everHeard(to) || this.state.excused.has(to)) continue;
      return { kind: "yields", to };
    }
    return undefined;
  }

  /** Returns for the status what came within the detection time, even if it holds nobody back; null if nothing did. */
  view(server: string): { cause: Obscurity; message: string } | null {
    const sign = this.state.signs.get(server);
    if (!sign || this.local.nowMs - sign.latestMs >= this.local.spec.timing.detectionMs) return null;
    if (sign.cause !== "name" && this.peers.fresh(server)) return null;
    return { cause: sign.cause, message: sign.message };
  }

  /** Notes that an operator has made sure that the server is off. Returns false if nothing has waited for that. */
  excuse(server: string): boolean {
    if (this.there(server) === undefined) return false;
    this.state.excused.add(server);
    return true;
  }

  /** Returns for the heartbeats up to when there were proven signs of servers that are not understood. */
  news(): Record<string, Moment> {
    const news: Record<string, Moment> = {};
    for (const [server, { provenMs, moment }] of this.state.signs) {
      if (!moment || this.state.excused.has(server)) continue;
      if (this.local.nowMs - provenMs < this.local.spec.timing.detectionMs) news[server] = moment;
    }
    return news;
  }
}
