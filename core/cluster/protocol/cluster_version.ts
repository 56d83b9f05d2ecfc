/**
 * The cluster version gates every change to the protocol between agents and to their stored state, so that two Baton
 * releases can run side by side during an upgrade.
 *
 * | version | release | what it adds                                                     |
 * | ------- | ------- | ---------------------------------------------------------------- |
 * | 1       | 0.1.0   | (its agents report no version)                                   |
 * | 2       | 0.2.0   | state format 2; `stopTime`; configuration revisions; machine IDs |
 *
 * An agent supports (*speaks*) all versions up to its newest. A cluster *uses* one version, which never decreases.
 *
 * - **A new cluster** uses the newest version that all of its servers support. A cluster is new if no server has yet
 *   been in contact with all the others.
 * - **Any other cluster** raises its version when an operator requests it or the configuration needs it, and only if
 *   all servers support the new version. An unreachable server counts with the version in its last heartbeat. A server
 *   from which this agent has never had a heartbeat prevents the raise.
 * - A server that sees a later version in use adopts it, if it supports that version.
 *
 * ## Downgrading
 *
 * Until the version is raised, an agent stores and promises nothing that an agent of the version in use can't read. So
 * each server can be downgraded. After the raise, an earlier release refuses the stored state.
 *
 * ## Why an old agent does no harm
 *
 * The version in use does not prove that all agents support it: a server that was down may return with an earlier
 * release. That agent silently drops the fields that it does not know. So no rule about group ownership may rest on the
 * version alone. Another server's promise counts only once that server has persisted and echoed it; the version only
 * determines when to ask for the promise.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { HeartbeatVersion } from "./message.ts";
import type { Peers } from "./peers.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import { FIRST_VERSION, STOP_TIME_VERSION, versionOf } from "../votes/durable.ts";

/** The volatile state. The version in use is in the durable state. */
export interface ClusterVersionState {
  /** The newest version that this agent supports. */
  speaks: number;
  /**
   * True while a server without stored state still waits for the others' heartbeats to know whether the cluster is new.
   */
  founding: boolean;
}

/** The versions, for the status. */
export interface VersionView {
  /** The cluster version in use. */
  uses: number;
  /** The cluster version that `baton raise-version` could switch to now. */
  couldUse: number | null;
}

/**
 * Returns the state at the agent's start. A server has its own entry in `voteTransfer.closed` once it has been in
 * contact with all the others.
 */
export function newClusterVersion(
  { durable, me, others, remembers }: LocalContext,
  speaks: number,
): ClusterVersionState {
  const isNew = others.length === 0 ? !remembers : durable.voteTransfer.closed[me] === undefined;
  return { speaks, founding: isNew && durable.version === undefined };
}

/** The cluster version, as one server knows it. */
export class ClusterVersion {
  constructor(
    private readonly state: ClusterVersionState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
  ) {}

  /** The version that the cluster uses. */
  get uses(): number {
    return versionOf(this.local.durable);
  }

  /** Returns the newest version that `server` supports, by its last heartbeat; undefined if there was none. */
  speaks(server: string): number | undefined {
    if (server === this.local.me) return this.state.speaks;
    const heartbeat = this.peers.heartbeat(server);
    return heartbeat === null ? undefined : heartbeat.version?.speaks ?? FIRST_VERSION;
  }

  /** Returns the version that `server` is known to use at least. */
  usedBy(server: string): number {
    return this.peers.heartbeat(server)?.version?.uses ?? FIRST_VERSION;
  }

  /** Returns the versions for the heartbeat. `uses` is sent only once persisted, so that a power loss can't undo it. */
  forHeartbeat(): HeartbeatVersion | undefined {
    const { speaks, founding } = this.state;
    if (speaks === FIRST_VERSION) return undefined;
    const uses = versionOf(this.stateDisk.written);
    return founding || uses < this.uses ? { speaks } : { speaks, uses };
  }

  /**
   * Chooses the version of a new cluster, or adopts that of the others. A server without stored state first waits for a
   * heartbeat from each of them.
   */
  negotiate(): void {
    const { others, durable: { vouched } } = this.local;
    if (this.uses >= this.state.speaks) return;
    const heartbeats = others.flatMap((server) => this.peers.heartbeat(server) ?? []);
    const versionsInUse = heartbeats.flatMap(({ version }) =>
      version === undefined ? FIRST_VERSION : version.uses ?? []
    );
    if (this.state.founding) {
      if (heartbeats.length < others.length && vouched === undefined) return;
      // No server reports a version in use, so the cluster is new. A server that an operator has confirmed to be off
      // (`vouched`) counts as supporting only the first version.
      if (versionsInUse.length === 0) return this.#use(this.#commonVersion);
    }
    if (this.local.spec.groups.some(({ stopTimeMs }) => stopTimeMs !== undefined)) {
      this.#use(Math.min(this.#commonVersion, STOP_TIME_VERSION));
    }
    this.#use(Math.max(...versionsInUse.filter((version) => version <= this.state.speaks)));
  }

  /** Raises the cluster to this agent's newest version at an operator's request. Returns the reason if it refuses. */
  raise(by: string): Why | undefined {
    const version = this.state.speaks;
    if (this.uses >= version) return undefined;
    const isTooOld = (speaks: number | undefined) => (speaks ?? FIRST_VERSION) < version;
    const behind = this.local.others.filter((server) => isTooOld(this.speaks(server)));
    if (behind.length > 0) {
      const unheard = behind.filter((server) => !this.peers.everHeard(server));
      return { kind: "version-held-back", version, old: behind.filter((one) => !unheard.includes(one)), unheard };
    }
    this.#use(version);
    this.local.log(info({ kind: "version-raised", version, by }));
    return undefined;
  }

  /**
   * Raises the cluster version to `version`, because another server already uses a feature that requires it. Returns
   * false if this agent does not support that version.
   */
  adopt(version: number): boolean {
    if (version > this.state.speaks) return false;
    this.#use(version);
    return true;
  }

  view(): VersionView {
    const { uses } = this;
    return { uses, couldUse: !this.state.founding && this.#commonVersion > uses ? this.#commonVersion : null };
  }

  /** The newest version that all servers are known to support. */
  get #commonVersion(): number {
    return Math.min(...this.local.spec.servers.map((server) => this.speaks(server) ?? FIRST_VERSION));
  }

  #use(version: number): void {
    this.state.founding = false;
    if (version <= this.uses) return;
    this.local.durable.version = version;
    this.local.markDirty();
  }
}
