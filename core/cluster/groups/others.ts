/**
 * The other servers as candidates: what each says of itself, and what this server knows of those that say nothing.
 *
 * @module
 */
import type { Obstacle } from "../protocol/obstacle.ts";
import { said } from "./fitness.ts";
import type { Local } from "../local.ts";
import type { Candidate } from "./placement.ts";
import type { Peers } from "../protocol/peers.ts";
import { type GroupStatus, mayBeActive } from "./status.ts";
import type { Absence } from "../votes/absence.ts";

/** The other servers, as one server knows them. */
export class Others {
  constructor(private readonly local: Local, private readonly peers: Peers, private readonly absence: Absence) {}

  /** Describes another server as a candidate for a group. `last`: it was the last to carry it. */
  candidate(server: string, group: string, last: boolean): Candidate {
    const news = this.peers.news(server, group);
    const heard = this.peers.fresh(server) && !this.peers.left(server);
    if (news && heard) {
      const candidate: Candidate = { server, alive: true, last, ...said(news) };
      if (news.unwell?.kind !== "unchecked") return candidate;
      delete candidate.unwell;
      return { ...candidate, unchecked: true };
    }
    const why = heard ? { kind: "has-other-file", group } as const : this.absence.of(server);
    return { server, alive: false, last, ready: false, why, errors: news?.errors ?? 0 };
  }

  /**
   * Returns another server that has the group, or something of it; undefined if none is known. It looks at
   * the `holder` first. One that waives its lease is in nobody's way.
   */
  carrier(group: string, holder: string | null): { server: string; status: GroupStatus } | undefined {
    const held = holder === null ? undefined : this.status(holder, group);
    if (held !== undefined && !this.peers.news(holder!, group)?.waives) return { server: holder!, status: held };
    for (const server of this.local.others) {
      const status = this.status(server, group);
      if (status !== undefined && !this.peers.news(server, group)?.waives) return { server, status };
    }
    return undefined;
  }

  /** Returns whether a server has removed the addresses of a group, and is about to release it. */
  handsOver(server: string, group: string): boolean {
    return this.peers.news(server, group)?.handsOver === true && this.peers.fresh(server);
  }

  /** Returns whether the agent of a server is stopping. Its monitors say nothing any more. */
  isLeaving(server: string): boolean {
    return this.peers.heartbeat(server)?.leaving === true;
  }

  /** Returns the obstacles of another server; undefined if it is not heard, or its release reports none. */
  obstacles(server: string): readonly Obstacle[] | undefined {
    return this.peers.fresh(server) && !this.peers.left(server) ? this.peers.heartbeat(server)?.obstacles : undefined;
  }

  /** Returns the state of a group of which another server has something; undefined if that is not known. */
  status(server: string, group: string): GroupStatus | undefined {
    const status = this.peers.fresh(server) ? this.peers.news(server, group)?.status : undefined;
    return status !== undefined && mayBeActive(status) ? status : undefined;
  }
}
