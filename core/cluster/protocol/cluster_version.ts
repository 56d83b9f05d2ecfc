/**
 * The cluster version: the one rule for everything that is new between agents, or in what they store.
 *
 * | version | release | what it brings                                         |
 * | ------- | ------- | ------------------------------------------------------ |
 * | 1       | 0.1.0   | its agents say nothing about versions                  |
 * | 2       | 0.2.0   | state format 2; `stopTime`; editions and machines      |
 *
 * An agent *speaks* all versions up to its newest. A cluster *uses* one of them, and that one only rises.
 *
 * - **A new cluster** uses the newest version that all of its servers speak. It is new if no server has heard all others
 *   before.
 * - **Any other cluster** rises when an operator asks for it or the file needs it, and only if all servers speak the new version. A server
 *   that is away counts as it was last heard. One that this agent has never heard holds the cluster back.
 * - A server that hears of a later version that it speaks takes it over.
 *
 * ## The way back
 *
 * Until the cluster rises, an agent stores and promises nothing that an agent of the version in use can't read. So
 * each server can go back. Afterwards an earlier release refuses the state.
 *
 * ## Why an old agent does no harm
 *
 * The version does not prove that all agents speak it: a server that was away may return with an earlier release. That
 * agent drops the fields that it does not know, and says nothing. So no rule about ownership may rest on the version
 * alone. A promise of another server counts only when that server has echoed it from its disk; the version only says
 * when to ask for it.
 *
 * @module
 */
import type { Local } from "../local.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { VersionNews } from "./message.ts";
import type { Peers } from "./peers.ts";
import type { Disk } from "../votes/disk.ts";
import { FIRST_VERSION, STOP_TIME_VERSION, versionOf } from "../votes/durable.ts";

/** The facts about versions that belong to this life. The version in use is in the durable memory. */
export interface ClusterVersionState {
  /** The newest version of this agent. */
  speaks: number;
  /** True until a server without memory has heard the others. The cluster may be new. */
  founding: boolean;
}

/** The versions, for the status. */
export interface VersionView {
  /** The cluster version in use. */
  uses: number;
  /** The cluster version that `baton raise-version` could switch to now. */
  couldUse: number | null;
}

/** Returns the state at a start. */
export function newClusterVersion({ durable, me, others, remembers }: Local, speaks: number): ClusterVersionState {
  const isNew = others.length === 0 ? !remembers : durable.voteTransfer.closed[me] === undefined;
  return { speaks, founding: isNew && durable.version === undefined };
}

/** The cluster version, as one server knows it. */
export class ClusterVersion {
  constructor(
    private readonly state: ClusterVersionState,
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly peers: Peers,
  ) {}

  /** The version that the cluster uses. */
  get uses(): number {
    return versionOf(this.local.durable);
  }

  /** Returns the newest version of `server`, as it was last heard; undefined if it never was. */
  speaks(server: string): number | undefined {
    if (server === this.local.me) return this.state.speaks;
    const heartbeat = this.peers.heartbeat(server);
    return heartbeat === null ? undefined : heartbeat.version?.speaks ?? FIRST_VERSION;
  }

  /** Returns the version that `server` is known to use at least. */
  usedBy(server: string): number {
    return this.peers.heartbeat(server)?.version?.uses ?? FIRST_VERSION;
  }

  /** Returns what the heartbeat says. A power loss must not take back a version that others have heard of. */
  news(): VersionNews | undefined {
    const { speaks, founding } = this.state;
    if (speaks === FIRST_VERSION) return undefined;
    const uses = versionOf(this.disk.written);
    return founding || uses < this.uses ? { speaks } : { speaks, uses };
  }

  /** Founds a new cluster, or takes over the version of the others. A server without memory first hears them all. */
  watch(): void {
    const { others, durable: { vouched } } = this.local;
    if (this.uses >= this.state.speaks) return;
    const heard = others.flatMap((server) => this.peers.heartbeat(server) ?? []);
    const used = heard.flatMap(({ version }) => version === undefined ? FIRST_VERSION : version.uses ?? []);
    if (this.state.founding) {
      if (heard.length < others.length && vouched === undefined) return;
      // A server that an operator has vouched for counts as one of the first version.
      if (used.length === 0) return this.#use(this.#common);
    }
    if (this.local.spec.groups.some(({ stopTimeMs }) => stopTimeMs !== undefined)) {
      this.#use(Math.min(this.#common, STOP_TIME_VERSION));
    }
    this.#use(Math.max(...used.filter((version) => version <= this.state.speaks)));
  }

  /** Answers an operator who asks for the newest version of this agent. Returns why the cluster can't have it. */
  raise(by: string): Why | undefined {
    const version = this.state.speaks;
    if (this.uses >= version) return undefined;
    const lacking = (speaks: number | undefined) => (speaks ?? FIRST_VERSION) < version;
    const behind = this.local.others.filter((server) => lacking(this.speaks(server)));
    if (behind.length > 0) {
      const unheard = behind.filter((server) => !this.peers.everHeard(server));
      return { kind: "version-held-back", version, old: behind.filter((one) => !unheard.includes(one)), unheard };
    }
    this.#use(version);
    this.local.say(info({ kind: "version-raised", version, by }));
    return undefined;
  }

  /** Uses `version` from now on, because something needs it that another server already uses. False if it can't. */
  rise(version: number): boolean {
    if (version > this.state.speaks) return false;
    this.#use(version);
    return true;
  }

  view(): VersionView {
    const { uses } = this;
    return { uses, couldUse: !this.state.founding && this.#common > uses ? this.#common : null };
  }

  /** The newest version that all servers are known to speak. */
  get #common(): number {
    return Math.min(...this.local.spec.servers.map((server) => this.speaks(server) ?? FIRST_VERSION));
  }

  #use(version: number): void {
    this.state.founding = false;
    if (version <= this.uses) return;
    this.local.durable.version = version;
    this.local.remember();
  }
}
