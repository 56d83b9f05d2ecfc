/**
 * Decides whether this server's replica of mirrored data is current enough to run the group. The proof in `replicas.ts`
 * needs a vote that has kept the data record, the list of current replicas. This file covers the cases in which there
 * may be no such vote. In heartbeats and in the kinds of conditions, a replica is called `copy`. Its field `together`
 * lists the servers whose replicas are connected to it.
 *
 * ## Votes that have lost their records
 *
 * A server whose replica is not synchronized with the others (`connected_replicas.ts`) claims the group only if enough
 * votes have kept their records. A server that has lost its disk, or has received a vote from one that has, is not
 * counted (`DurableState.forgot`) until an active server has seen all replicas up to date.
 *
 * ## Votes that keep no records
 *
 * With a tie-breaker, or if fencing replaces the other server's vote, two majorities need not share a vote that keeps
 * records. A server could then not know that the other one continued alone. So it runs the group only if two conditions
 * hold for each unreachable server:
 *
 * - The two servers have exchanged heartbeats since this agent started.
 * - This server has reached the tie-breaker without interruption since then.
 *
 * That suffices because, to continue alone, the other server needs the tie-breaker for the whole detection time, or
 * must have fenced this one. If this server has held the lease itself meanwhile, it knows that the other one did not.
 *
 * Otherwise the group waits until the other server is reachable, or until an operator discards the writes that only
 * that server may have (`discard_requests.ts`).
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Condition } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { TieBreaker } from "../votes/tie_breaker.ts";
import { WITNESS_VOTE } from "../votes/vote_names.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { Witness } from "../votes/witness.ts";
import { isSyncedWith, volumeOf } from "./connected_replicas.ts";
import type { ReplicasState } from "./replicas.ts";

/**
 * Returns whether the tie-breaker allows two majorities that share no vote with a data record. Two majorities that
 * include the tie-breaker do share a server's vote if each contains more than half of the servers.
 */
export function majoritiesMayMissRecord({ spec, majority }: Pick<LocalContext, "spec" | "majority">): boolean {
  return spec.tieBreaker && 2 * (majority - 1) <= spec.servers.length;
}

/** Decides whether this server's replicas allow it to run their groups. */
export class ReplicaFitness {
  constructor(
    private readonly state: Pick<ReplicasState, "seen" | "discards" | "carriedMs">,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly tieBreaker: TieBreaker,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
    private readonly voteTransfer: VoteTransfer,
  ) {}

  /**
   * Returns why the local replica can't be used to run the group; undefined if it can, or if the group is not mirrored.
   */
  whyNotReady({ name, spec }: GroupRun): Condition | undefined {
    if (!spec.mirrored) return undefined;
    const replica = this.state.seen.get(name);
    if (replica === undefined) return { kind: "copy-unseen" };
    if (this.state.discards.has(name)) {
      return replica.state === "diskless" ? { kind: "copy", state: replica.state } : undefined;
    }
    if (replica.state !== "up-to-date") return { kind: "copy", state: replica.state };
    const record = this.local.data.of(name);
    const others = spec.servers.filter((server) => server !== this.local.me);
    const unsyncedPeer = others.find((server) =>
      !isSyncedWith(server, { group: name, copy: replica, record, peers: this.peers })
    );
    if (record === undefined || Object.keys(record.current).length === 0) {
      if (unsyncedPeer === undefined) return undefined;
      return replica.together.includes(unsyncedPeer)
        ? { kind: "copy-unsure", peer: unsyncedPeer }
        : { kind: "copies-apart" };
    }
    const behind = this.local.data.whyBehind(name, this.local.me, { volume: replica.volume });
    if (behind !== undefined) return behind;
    if (this.local.data.isLacking(name)) return { kind: "copy-lacks" };
    if (unsyncedPeer === undefined && !others.some((server) => this.#isRebuilt(server, name))) return undefined;
    // A server that lost its state no longer knows whether its disk had failed, so the other replica may be ahead. If
    // that volume was replaced, only an operator can discard the difference.
    return this.local.durable.forgot[name] ? { kind: "copy-doubted" } : this.#whyPeerMayBeAhead(name, spec.servers);
  }

  /** Returns whether the voters would refuse this server's claim because its replica lacks acknowledged writes. */
  isBehind({ name }: GroupRun): boolean {
    return this.local.data.whyBehind(name, this.local.me, this.state.seen.get(name)) !== undefined;
  }

  /** Returns why the data of a group that is active here has become unusable; undefined if it is usable. */
  whyUnusable({ name }: GroupRun): Condition | undefined {
    const replica = this.state.seen.get(name);
    if (replica === undefined) return undefined;
    if (replica.state === "diskless") return { kind: "copy", state: replica.state };
    // The replica may be behind while the mirror holds back writes (`held`): the local disk has then failed, and
    // returned without the writes that the others have by now. The mirror does not resynchronize data that is in use.
    if (replica.held === undefined && !this.#isDataLost(name)) return undefined;
    const lacks = this.local.data.isLacking(name) ? { kind: "copy-lacks" } as const : undefined;
    return this.local.data.whyBehind(name, this.local.me, replica) ?? lacks;
  }

  /** Returns whether a peer has lost both its state and its volume, and with them any sign that it continued alone. */
  #isRebuilt(server: string, group: string): boolean {
    const known = this.local.durable.volumes[group]?.[server];
    const report = this.peers.groupReport(server, group);
    return known !== undefined && report?.forgot === true && report.copy?.volume !== known;
  }

  /** Returns whether the latest data is lost: each listed replica has missed writes, or its volume was replaced. */
  #isDataLost(group: string): boolean {
    const { me } = this.local;
    const current = Object.entries(this.local.data.of(group)?.current ?? {});
    return current.length > 0 && current.every(([server, volume]) => {
      if (server === me && this.local.data.isLacking(group)) return true;
      const present = server === me ? this.state.seen.get(group)?.volume : volumeOf(server, group, this.peers);
      return present !== undefined && present !== volume;
    });
  }

  /** Returns why another server may have later data that no reachable vote has a record of. */
  #whyPeerMayBeAhead(group: string, servers: readonly string[]): Condition | undefined {
    const { spec, majority } = this.local;
    const mayMissRecord = majoritiesMayMissRecord(this.local);
    if (mayMissRecord || this.fencing.countsVotes) {
      const peer = servers.find((server) => this.#mayHaveContinuedAlone(server, group, mayMissRecord));
      if (peer === undefined) return undefined;
      return {
        kind: this.peers.isMutuallyReachable(peer) && !this.peers.left(peer) ? "copy-unremembered" : "copy-unsure",
        peer,
      };
    }
    const needed = majority - (spec.tieBreaker ? 1 : 0);
    const votes = this.#votesWithRecords(group);
    return votes.length >= needed ? undefined : { kind: "copy-forgotten", votes, needed };
  }

  #mayHaveContinuedAlone(server: string, group: string, mayMissRecord: boolean): boolean {
    if (server === this.local.me || this.local.durable.voteTransfer.held[server] !== undefined) return false;
    const report = this.peers.groupReport(server, group);
    if (report === undefined || report.forgot) return true;
    if (this.peers.isMutuallyReachable(server) && !this.peers.left(server)) return false;
    const lastContactMs = Math.max(this.peers.confirmedMs(server), this.state.carriedMs.get(group) ?? -Infinity);
    if (lastContactMs === -Infinity) return true;
    // If fencing decides between the servers, the other one would have fenced this one before it continued alone.
    return mayMissRecord && !this.fencing.contested && !this.tieBreaker.isReachedSince(lastContactMs);
  }

  /** Returns the reachable votes that can't have lost a data record of the group. */
  #votesWithRecords(group: string): string[] {
    const votes = this.local.durable.forgot[group] ? [] : [...this.voteTransfer.votes];
    for (const server of this.local.others) {
      if (
        !this.peers.isMutuallyReachable(server) || this.peers.left(server) ||
        this.peers.groupReport(server, group)?.forgot
      ) continue;
      for (const vote of this.peers.heartbeat(server)?.votes ?? []) if (!votes.includes(vote)) votes.push(vote);
    }
    return this.witness.knowsRecord(group) ? [...votes, WITNESS_VOTE] : votes;
  }
}

const MISSING_DATA_KINDS: ReadonlySet<Condition["kind"]> = new Set([
  "copy",
  "copy-behind",
  "copy-lacks",
  "copy-doubted",
  "copies-apart",
  "copy-unsure",
  "copy-unremembered",
  "copy-forgotten",
]);

/** Returns whether a condition means that a server can't run a group because its replica may be missing writes. */
export function lacksData({ kind }: Condition): boolean {
  return MISSING_DATA_KINDS.has(kind);
}
