/**
 * Whether the copy on this server is fit to be carried.
 *
 * ## Votes that have forgotten
 *
 * The proof in `copies.ts` needs a vote that remembers the loss of a copy. So a server that has not met the other
 * copies (`connected_copies.ts`) claims the group only if enough votes remember. Not among them are servers that have lost their
 * disk, or that got a vote from one that has (`DurableState.forgot`), until a carrier has seen all copies up to date.
 *
 * ## Votes that remember nothing
 *
 * With a tie-breaker, or if fencing replaces the vote of the other server, two majorities need not share a vote that
 * remembers. Then a server could not know that the other one went on alone. So it carries the group only if, for each
 * server that it does not hear, both are true: the two have heard each other in this life of its agent, and it has not
 * been without the tie-breaker since. To go on alone, the other server needs the tie-breaker for the whole detection
 * time, or must have stopped this one. If this server had the lease itself meanwhile, it knows that the other one did
 * not.
 *
 * Otherwise the group waits until the other server is heard, or until an operator gives up what only that one may have
 * (`discards.ts`).
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Condition } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { TieBreaker } from "../votes/tie_breaker.ts";
import { WITNESS_VOTE } from "../votes/vote_names.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Witness } from "../votes/witness.ts";
import { hasMet, volumeOf } from "./connected_copies.ts";
import type { CopiesState } from "./copies.ts";

/**
 * Returns whether a tie-breaker decides in such a way that no vote has to remember a record. Two majorities with the
 * tie-breaker share a server's vote if each has more than half of them.
 */
export function forgetsRecords({ spec, majority }: Pick<Local, "spec" | "majority">): boolean {
  return spec.tieBreaker && 2 * (majority - 1) <= spec.servers.length;
}

/** The fitness of the copies of one server. */
export class CopyFitness {
  constructor(
    private readonly state: Pick<CopiesState, "seen" | "discards" | "carriedMs">,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
    private readonly voteTransfer: VoteTransfer,
  ) {}

  /** Returns why the copy here is not fit to be carried; undefined if it is, or if the group has none. */
  unready({ name, spec }: GroupRun): Condition | undefined {
    if (!spec.mirrored) return undefined;
    const copy = this.state.seen.get(name);
    if (copy === undefined) return { kind: "copy-unseen" };
    if (this.state.discards.has(name)) {
      return copy.state === "diskless" ? { kind: "copy", state: copy.state } : undefined;
    }
    if (copy.state !== "up-to-date") return { kind: "copy", state: copy.state };
    const record = this.local.data.of(name);
    const others = spec.servers.filter((server) => server !== this.local.me);
    const unmet = others.find((server) => !hasMet(server, { group: name, copy, record, peers: this.peers }));
    if (record === undefined || Object.keys(record.current).length === 0) {
      if (unmet === undefined) return undefined;
      return copy.together.includes(unmet) ? { kind: "copy-unsure", peer: unmet } : { kind: "copies-apart" };
    }
    const behind = this.local.data.behind(name, this.local.me, { volume: copy.volume });
    if (behind !== undefined) return behind;
    if (this.local.data.lacks(name)) return { kind: "copy-lacks" };
    if (unmet === undefined && !others.some((server) => this.#isRebuilt(server, name))) return undefined;
    // A server that lost its memory has also forgotten whether its disk had failed, so the other copy may have more. If
    // that volume was replaced, only an operator can give this up.
    return this.local.durable.forgot[name] ? { kind: "copy-doubted" } : this.#unsure(name, spec.servers);
  }

  /** Returns whether the voters would refuse this server the group, because its copy lacks confirmed writes. */
  isBehind({ name }: GroupRun): boolean {
    return this.local.data.behind(name, this.local.me, this.state.seen.get(name)) !== undefined;
  }

  /** Returns why the data of a group that is active here can't be used any more; undefined if it can. */
  broken({ name }: GroupRun): Condition | undefined {
    const copy = this.state.seen.get(name);
    if (copy === undefined) return undefined;
    if (copy.state === "diskless") return { kind: "copy", state: copy.state };
    // If it holds writes back, its disk failed and is back, without what the others have by now. The mirror copies
    // nothing over data in use.
    if (copy.held === undefined && !this.#isGone(name)) return undefined;
    const lacks = this.local.data.lacks(name) ? { kind: "copy-lacks" } as const : undefined;
    return this.local.data.behind(name, this.local.me, copy) ?? lacks;
  }

  /** Returns whether a server has lost its memory and its volume. Then nothing there shows that it went on alone. */
  #isRebuilt(server: string, group: string): boolean {
    const known = this.local.durable.volumes[group]?.[server];
    const news = this.peers.news(server, group);
    return known !== undefined && news?.forgot === true && news.copy?.volume !== known;
  }

  /** Returns whether no copy has the latest data any more: each has lacked something, or its volume was replaced. */
  #isGone(group: string): boolean {
    const { me } = this.local;
    const current = Object.entries(this.local.data.of(group)?.current ?? {});
    return current.length > 0 && current.every(([server, volume]) => {
      if (server === me && this.local.data.lacks(group)) return true;
      const present = server === me ? this.state.seen.get(group)?.volume : volumeOf(server, group, this.peers);
      return present !== undefined && present !== volume;
    });
  }

  /** Returns why another server may have later data without a vote here that would remember it. */
  #unsure(group: string, servers: readonly string[]): Condition | undefined {
    const { spec, majority } = this.local;
    const forgets = forgetsRecords(this.local);
    if (forgets || this.fencing.countsVotes) {
      const peer = servers.find((server) => this.#mayHaveGoneOn(server, group, forgets));
      if (peer === undefined) return undefined;
      return { kind: this.peers.mutual(peer) && !this.peers.left(peer) ? "copy-unremembered" : "copy-unsure", peer };
    }
    const needed = majority - (spec.tieBreaker ? 1 : 0);
    const votes = this.#remembering(group);
    return votes.length >= needed ? undefined : { kind: "copy-forgotten", votes, needed };
  }

  #mayHaveGoneOn(server: string, group: string, forgets: boolean): boolean {
    if (server === this.local.me || this.local.durable.voteTransfer.held[server] !== undefined) return false;
    const news = this.peers.news(server, group);
    if (news === undefined || news.forgot) return true;
    if (this.peers.mutual(server) && !this.peers.left(server)) return false;
    const metMs = Math.max(this.peers.confirmedMs(server), this.state.carriedMs.get(group) ?? -Infinity);
    if (metMs === -Infinity) return true;
    // With a fence, the other server would have stopped this one first.
    return forgets && !this.fencing.contested && !this.tieBreaker.isReachedSince(metMs);
  }

  /** Returns the votes in reach that can't have forgotten a record of the group's data. */
  #remembering(group: string): string[] {
    const votes = this.local.durable.forgot[group] ? [] : [...this.voteTransfer.votes];
    for (const server of this.local.others) {
      if (!this.peers.mutual(server) || this.peers.left(server) || this.peers.news(server, group)?.forgot) continue;
      for (const vote of this.peers.heartbeat(server)?.votes ?? []) if (!votes.includes(vote)) votes.push(vote);
    }
    return this.witness.remembers(group) ? [...votes, WITNESS_VOTE] : votes;
  }
}

const KINDS: ReadonlySet<Condition["kind"]> = new Set([
  "copy",
  "copy-behind",
  "copy-lacks",
  "copy-doubted",
  "copies-apart",
  "copy-unsure",
  "copy-unremembered",
  "copy-forgotten",
]);

/** Returns whether a server with this condition can't carry a group because its copy of the data lacks something. */
export function lacksData({ kind }: Condition): boolean {
  return KINDS.has(kind);
}
