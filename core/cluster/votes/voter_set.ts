/**
 * The voter set: the list of votes that a server counts. Every heartbeat contains it, so servers with different
 * configurations notice the difference.
 *
 * While the cluster runs, each new configuration adds or removes at most one vote. A majority of n votes and a majority
 * of n + 1 votes share a vote. So during such a change, both ways of counting still prevent a split brain. Lists that
 * differ by more than one vote lack this property. Servers with such lists accept each other's heartbeats, so neither
 * takes over from the other, but they don't count each other's votes.
 *
 * Every heartbeat also states how long its sender waits for a silent active server. A server that may keep running a
 * group for longer than that does not count the sender's votes. So if the timing is edited in only one server's
 * configuration, the two sides can't both have a majority.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { Heartbeat } from "../protocol/message.ts";
import { info, warning } from "../reasons.ts";
import type { ClusterSpec } from "../spec.ts";
import { safeDetectionMs } from "../timing.ts";
import { TIE_BREAKER_VOTE, WITNESS_VOTE } from "./vote_names.ts";

/** Returns all votes that a cluster of this spec counts. */
export function voterSetOf({ servers, tieBreaker, witness }: ClusterSpec): string[] {
  return [...servers, ...(tieBreaker ? [TIE_BREAKER_VOTE] : []), ...(witness ? [WITNESS_VOTE] : [])];
}

const NONE: readonly string[] = [];

/** Returns the votes that only one of two lists has. Usually the lists are identical. */
function difference(mine: readonly string[], theirs: readonly string[]) {
  if (mine.length === theirs.length && mine.every((vote, index) => vote === theirs[index])) {
    return { missing: NONE, surplus: NONE };
  }
  return {
    missing: mine.filter((vote) => !theirs.includes(vote)),
    surplus: theirs.filter((vote) => !mine.includes(vote)),
  };
}

/** The voter sets of the other servers. */
export interface VoterSetState {
  /** Server -> how its list differs, as last logged. */
  warned: Map<string, string>;
  /** Servers whose latest heartbeat counted exactly the same votes. */
  same: Map<string, boolean>;
  /**
   * Servers whose latest heartbeat announced a wait shorter than the time for which this one may keep running a group.
   */
  impatient: Set<string>;
}

/** Returns the state at the agent's start. Which servers wait too briefly is restored from the durable state. */
export function newVoterSet({ others, durable, spec }: LocalContext): VoterSetState {
  const neededMs = safeDetectionMs(spec.timing);
  const impatient = others.filter((server) => (durable.theirDetectionMs[server] ?? Infinity) < neededMs);
  return { warned: new Map(), same: new Map(), impatient: new Set(impatient) };
}

/** The voter sets of all servers. */
export class VoterSet {
  readonly votes: readonly string[];
  readonly #neededMs: number;

  constructor(private readonly state: VoterSetState, private readonly local: LocalContext) {
    this.votes = voterSetOf(local.spec);
    this.#neededMs = safeDetectionMs(local.spec.timing);
  }

  /**
   * Returns `heartbeat` with only the votes that count here. It has none unless the sender's voter set differs by at
   * most one vote and its wait is long enough.
   */
  admit(heartbeat: Heartbeat): Heartbeat {
    const { missing, surplus } = difference(this.votes, heartbeat.voterSet);
    this.state.same.set(heartbeat.from, missing.length + surplus.length === 0);
    const compatible = missing.length + surplus.length <= 1;
    const waitsLongEnough = heartbeat.detectionMs >= this.#neededMs;
    if (this.local.durable.theirDetectionMs[heartbeat.from] !== heartbeat.detectionMs) {
      this.local.durable.theirDetectionMs[heartbeat.from] = heartbeat.detectionMs;
      this.local.markDirty();
    }
    this.#trackWaitMismatch(heartbeat, waitsLongEnough);
    this.#logDifference(heartbeat.from, compatible, missing, surplus);
    const votes = compatible && waitsLongEnough ? heartbeat.votes.filter((vote) => this.votes.includes(vote)) : [];
    return votes.length === heartbeat.votes.length ? heartbeat : { ...heartbeat, votes };
  }

  /**
   * Returns whether `server` counts the same votes, as far as is known. If so, this server's own configuration shows
   * what that server may do.
   */
  hasSameVotes(server: string): boolean {
    return this.state.same.get(server) ?? true;
  }

  /** Returns whether `server` is known to wait for less time than this server may keep running a group. */
  waitsTooBriefly(server: string): boolean {
    return this.state.impatient.has(server);
  }

  #trackWaitMismatch({ from, detectionMs }: Heartbeat, waitsLongEnough: boolean): void {
    if (waitsLongEnough !== this.state.impatient.has(from)) return;
    if (waitsLongEnough) {
      this.state.impatient.delete(from);
      this.local.log(info({ kind: "times-fit", peer: from, detectionMs }));
      return;
    }
    this.state.impatient.add(from);
    const { me } = this.local;
    this.local.log(warning({ kind: "times-too-short", me, peer: from, detectionMs, neededMs: this.#neededMs }));
  }

  /** Logs each difference once. */
  #logDifference(from: string, counted: boolean, missing: readonly string[], surplus: readonly string[]): void {
    const same = missing.length + surplus.length === 0;
    const differences = same ? "" : `${surplus.join(" ")}, ${missing.join(" ")}`;
    if (differences === (this.state.warned.get(from) ?? "")) return;
    this.state.warned.set(from, differences);
    this.local.log(
      same
        ? info({ kind: "votes-same", peer: from })
        : warning({ kind: "votes-differ", peer: from, surplus, missing, counted }),
    );
  }
}
