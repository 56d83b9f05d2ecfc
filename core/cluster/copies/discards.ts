/**
 * The writes that an operator has given up, because only the copy of a lost server has them. Such a request belongs to
 * one claim. It ends with any later record, and when a server is heard that has everything.
 *
 * An operator gives up what the other server has now, and nothing that it confirms later. So this server has to be able
 * to win the group: then the other one can't have it, also not as a frozen group. The request ends if that is over for
 * a lease's time, because to go on alone takes the other server longer. A later record alone would not do: a
 * tie-breaker remembers none, and a carrier that is alone already makes none. Where a fence decides, a carrier
 * goes on until it is off, so the other server has to be heard, or off for certain.
 *
 * @module
 */
import type { OperatorRequest } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import { mayBeActive } from "../groups/status.ts";
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import type { Presence } from "../protocol/presence.ts";
import { warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Fencing } from "../stopping/fencing.ts";
import type { Votes } from "../votes/votes.ts";
import type { CopiesState } from "./copies.ts";
import { isLater } from "./data_record.ts";
import { lacksData } from "./copy_fitness.ts";

/** The writes that operators have given up at one server. */
export class Discards {
  constructor(
    private readonly state: Pick<CopiesState, "discards">,
    private readonly local: Local,
    private readonly peers: Peers,
    private readonly presence: Presence,
    private readonly fencing: Fencing,
    private readonly votes: Votes,
  ) {}

  /** Returns the servers whose writes an operator has given up for the next activation of the group. */
  of(group: string): string[] {
    const discard = this.state.discards.get(group);
    return discard === undefined ? [] : [discard.server];
  }

  /** Gives up the writes that only the copy of another server has. Returns why not, or undefined if it does. */
  ask({ group, server, by }: Extract<OperatorRequest, { op: "discard" }>, run: GroupRun | undefined): Why | undefined {
    const { me, spec } = this.local;
    if (!run) return { kind: "no-group", group, groups: spec.groups.map(({ name }) => name) };
    if (!run.spec.mirrored) return { kind: "not-mirrored", group };
    const { servers } = run.spec;
    if (server === me || !servers.includes(me) || !servers.includes(server)) {
      return { kind: "not-to-discard", group, server, servers: servers.filter((one) => one !== server) };
    }
    const carrier = run.active ? me : this.#carrier(run);
    if (carrier !== undefined) return { kind: "discards-nothing", group, server: carrier };
    const able = this.#able(run);
    if (able !== undefined) return { kind: "has-all-data", group, server: able };
    // It may still carry the group, and confirm more.
    const unclear = this.presence.there(server);
    if (unclear !== undefined) return { kind: "is-there", server, unclear };
    const why = this.#unfenced(server) ?? this.#mayGoOn(group);
    if (why !== undefined) return { kind: "may-still-write", server, why };
    const { epoch, generation } = this.local.data.of(group) ?? { epoch: 0, generation: 0 };
    this.state.discards.set(group, { server, epoch, generation, certainMs: this.local.nowMs });
    this.local.urgent = true;
    this.local.say(warning({ kind: "operator-discards", group, by, peer: server, me }));
    return undefined;
  }

  /** Runs in every step. */
  watch(groups: readonly GroupRun[]): void {
    if (this.state.discards.size === 0) return;
    for (const run of groups) {
      const discard = this.state.discards.get(run.name);
      const record = this.local.data.of(run.name);
      if (discard === undefined) continue;
      if (run.phase !== "offline" || this.#mayGoOn(run.name) === undefined) {
        discard.certainMs = this.local.nowMs;
      }
      const late = this.local.nowMs - discard.certainMs >= this.local.spec.timing.leaseMs;
      const over = record !== undefined && isLater(record, discard);
      if (over || late || (run.phase === "offline" && this.#able(run) !== undefined)) {
        this.state.discards.delete(run.name);
      }
    }
  }

  /**
   * Returns why another server may carry the group and confirm more; undefined if none can, or if a fence stops it
   * first.
   */
  #mayGoOn(group: string): Why | undefined {
    if (this.fencing.contested) return undefined;
    const { enough, missing } = this.votes.agreement(group);
    return enough ? undefined : missing;
  }

  #unfenced(server: string): Why | undefined {
    const isKnown = this.peers.mutual(server) || this.peers.left(server) || this.fencing.stopped(server);
    return this.fencing.contested && !isKnown ? { kind: "not-off-for-certain", server } : undefined;
  }

  #carrier({ name, spec }: GroupRun): string | undefined {
    return spec.servers.find((server) => {
      const news = this.peers.fresh(server) ? this.peers.news(server, name) : undefined;
      return news !== undefined && mayBeActive(news.status);
    });
  }

  /** Returns another server that is heard and has everything. */
  #able({ name, spec }: GroupRun): string | undefined {
    const current = this.local.data.of(name)?.current ?? {};
    return spec.servers.find((server) => {
      const news = this.peers.mutual(server) && !this.peers.left(server) ? this.peers.news(server, name) : undefined;
      if (news?.copy === undefined || current[server] !== news.copy.volume) return false;
      return news.ready || (news.why !== undefined && !lacksData(news.why));
    });
  }
}
