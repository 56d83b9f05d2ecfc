/**
 * Decides whether this server may apply a new configuration to the cluster now, and with which revision (`revision.ts`;
 * `edition` is its stored name). Both `baton apply` and its dry run use this.
 *
 * Before a change is committed, its generation is noted in the witness's records. Such a note is a *stamp*, and
 * `revisions.ts` explains how stamps stop servers that have missed the change. Revisions need cluster version
 * `REVISIONS_VERSION`, the protocol level that all servers agree on.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { ClusterVersion } from "../protocol/cluster_version.ts";
import type { ApplyObstacle } from "../reasons/configuration.ts";
import type { Fencing } from "../stopping/fencing.ts";
import { REVISIONS_VERSION } from "../votes/durable.ts";
import type { Witness } from "../votes/witness.ts";
import type { Difference } from "./difference.ts";
import { FINAL_RETIMING_STAGE, nextRevision, type Proposal, stampKey } from "./revision.ts";
import type { ConfigRevisions } from "./revisions.ts";
import type { OldConfigGuard } from "./old_config_guard.ts";
import type { Retiming } from "./retiming.ts";

/** The configuration that an operator wants to apply. */
export interface RequestedConfig {
  digest: string;
  difference: Difference;
  servers: readonly string[];
  /** The servers that do not take part. */
  absent: readonly string[];
  /** The servers that the operator declares will never return: absent ones, or ones that only a stamp lists. */
  gone: readonly string[];
  /** The latest generation that a server is known to have. */
  generation: number;
  /** The servers that don't run their committed configuration yet. */
  behind?: readonly string[];
  /** True if a group has a `stopTime`. */
  hasStopTime?: boolean;
  /**
   * True if the configuration comes from an edited file with which all agents were restarted, and not from `baton
   * apply`. No operator sees a plan then.
   */
  presented?: boolean;
}

/** The result of `ConfigProposals.decide`. */
export interface ProposalDecision {
  generation: number;
  /** Null if the change is applied without a revision, under the rules of the earlier cluster version. */
  proposal: Proposal | null;
  /** The servers that don't support the cluster version that this change needs, or whose version is unknown here. */
  old: string[];
  /** The cluster version to which the change raises the cluster; null if it does not. */
  raisesTo: number | null;
  obstacles: ApplyObstacle[];
}

/** The progress of stamping a proposal. `overtaken`: another server has stamped a record for a competing change. */
export type Stamping = "done" | "waits" | "overtaken";

/**
 * The generation jumps by this much if an absent server may have committed changes unnoticed. It can't have committed
 * that many, so all of them count as outdated (`revisions.ts`).
 */
const SKIPPED_GENERATIONS = 1_000;

/** Evaluates configuration changes on the server that coordinates them. */
export class ConfigProposals {
  constructor(
    private readonly local: LocalContext,
    private readonly clusterVersion: ClusterVersion,
    private readonly revisions: ConfigRevisions,
    private readonly oldConfigGuard: OldConfigGuard,
    private readonly retiming: Retiming,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
  ) {}

  /** Returns what applying a configuration would involve. Has no side effects. */
  decide(requested: RequestedConfig): ProposalDecision {
    const { difference, servers, absent } = requested;
    const { record, unknown: unknownStamps } = this.revisions;
    const stampedGenerations = [...unknownStamps.map(stampKey), ...record.voided].map((key) => parseInt(key));
    const participants = [this.local.me, ...this.local.others.filter((server) => !absent.includes(server))];
    const needsRevision = this.#needsRevision(requested);
    const remainingServers = this.local.spec.servers.filter((server) =>
      participants.includes(server) || servers.includes(server)
    );
    // These servers keep the cluster from raising its version for a change that needs a revision.
    const outdatedServers = !needsRevision || this.clusterVersion.uses >= REVISIONS_VERSION
      ? []
      : remainingServers.filter((server) =>
        !requested.gone.includes(server) && (this.clusterVersion.speaks(server) ?? 0) < REVISIONS_VERSION
      );
    const usesRevision = this.clusterVersion.uses >= REVISIONS_VERSION ||
      (needsRevision && outdatedServers.length === 0);
    // The new generation must be later than every one that may have been committed or stamped.
    const latest = Math.max(
      requested.generation,
      record.edition.generation,
      this.revisions.abandoned,
      ...stampedGenerations,
    );
    const generation = latest + 1 + (usesRevision && this.#mayMissCommits(requested) ? SKIPPED_GENERATIONS : 0);
    const revision = nextRevision(record, difference, { generation, digest: requested.digest, servers });
    const proposal = usesRevision
      ? { edition: revision, asked: participants, strict: absent.length > 0, over: unknownStamps.map(stampKey) }
      : null;
    const { uses, couldUse } = this.clusterVersion.view();
    const raisesVersion = uses < REVISIONS_VERSION &&
      (usesRevision || (requested.hasStopTime === true && couldUse !== null));
    const obstacles = this.#obstacles(requested, usesRevision);
    // Without a revision, nothing keeps an outdated server from starting a changed group, and nothing replaces a stamp.
    if (
      outdatedServers.length > 0 &&
      (mayAbsentServerReturn(requested) || requested.presented || unknownStamps.length > 0)
    ) {
      obstacles.push({ kind: "needs-version", version: REVISIONS_VERSION, old: outdatedServers });
    }
    // Baton 0.1.0 does not notice that a new resource is one that it still runs in another group.
    const behind = (requested.behind ?? []).filter((server) =>
      (this.clusterVersion.speaks(server) ?? 0) < REVISIONS_VERSION
    );
    if (!usesRevision && difference.gainers.length > 0 && behind.length > 0) {
      obstacles.push({ kind: "still-applies", servers: behind });
    }
    if (raisesVersion && requested.presented) {
      obstacles.push({ kind: "needs-version", version: REVISIONS_VERSION, old: [] });
    }
    return {
      generation,
      proposal,
      old: outdatedServers,
      raisesTo: raisesVersion ? REVISIONS_VERSION : null,
      obstacles,
    };
  }

  /**
   * Returns what the witness shows about the prepared configuration: that it is committed (`counts`), or that it never
   * will be (`superseded`).
   */
  get preparedOutcome(): ConfigRevisions["preparedOutcome"] {
    return this.revisions.preparedOutcome;
  }

  /** Returns why this server must keep its prepared configuration. `gone`: the servers that will never return. */
  whyKeepPrepared(gone: readonly string[]): ApplyObstacle | undefined {
    const { doubt } = this.revisions;
    if (doubt === undefined || gone.includes(doubt.coordinator)) return undefined;
    return { kind: "later-file", generation: doubt.generation, servers: [doubt.coordinator] };
  }

  get stamping(): Stamping {
    if (this.revisions.isCommittedElsewhere) return "done";
    if (this.revisions.isProposalSuperseded) return "overtaken";
    return this.revisions.proposal === null ? "waits" : this.witness.stampProgress();
  }

  /**
   * A group that has meanwhile been frozen (put in maintenance mode) on an absent server which the proposal removes.
   * The others would ignore that freeze, so the proposal must be given up.
   */
  get frozenMeanwhile(): string | undefined {
    const { proposal } = this.revisions, { spec, pins } = this.local;
    const isRemoved = (server?: string) => server !== undefined && !proposal!.edition.servers.includes(server);
    return proposal?.strict ? spec.groups.find(({ name }) => isRemoved(pins.holder(name)))?.name : undefined;
  }

  /** Returns whether an absent server may have committed configurations that have left no stamp. */
  #mayMissCommits({ absent, gone }: RequestedConfig): boolean {
    return this.local.spec.witness && this.revisions.record.edition.generation === 0 &&
      absent.some((server) => !gone.includes(server) && this.clusterVersion.usedBy(server) < REVISIONS_VERSION);
  }

  /**
   * Returns whether the rules of the first cluster version would be unsafe for this change, or would stop a service.
   */
  #needsRevision({ difference, absent, gone, servers, presented }: RequestedConfig): boolean {
    const { givers, times, votes, disjoint, replaced, changed, removed } = difference;
    if (givers.length + gone.length > 0 || times !== undefined) return true;
    if (presented && (disjoint || removed.length > 0)) return true;
    if (absent.length > 0) return votes || replaced.length + changed.length + removed.length > 0;
    return this.local.spec.servers.some((server) => !servers.includes(server));
  }

  #obstacles(requested: RequestedConfig, usesRevision: boolean): ApplyObstacle[] {
    const { difference, servers, absent, gone, generation } = requested;
    const { record: { edition: revision, stage }, has: generationOnDisk, unknown: unknownStamps } = this.revisions;
    const { spec } = this.local;
    const obstacles: ApplyObstacle[] = [];
    // The next revision is derived from the difference to the latest configuration, so this server must have that one.
    const latest = Math.max(generation, mayAbsentServerReturn(requested) ? revision.generation : 0);
    if (usesRevision && generationOnDisk < latest) obstacles.push({ kind: "file-behind", generation: latest });
    for (const stamp of unknownStamps) {
      const absentHolders = this.revisions.holdersOf(stamp)
        .filter((one) => (absent.includes(one) || !spec.servers.includes(one)) && !gone.includes(one));
      if (absentHolders.length > 0) {
        obstacles.push({ kind: "later-file", generation: stamp.generation, servers: absentHolders });
      }
    }
    const { uncleared } = this.oldConfigGuard;
    if (difference.votes && uncleared.length > 0) obstacles.push({ kind: "not-seen-down", groups: uncleared });
    if (difference.times && revision.times && stage > 0 && stage < FINAL_RETIMING_STAGE) {
      obstacles.push({ kind: "still-retimes", servers: this.retiming.awaitedServers });
    }
    if (usesRevision && spec.witness && absent.length > 0 && !this.witness.isReachable()) {
      obstacles.push({ kind: "witness-needed" });
    }
    const provenGone = [...gone, ...this.fencing.terminatedServers()];
    const notProvenGone = absent.filter((server) => !provenGone.includes(server));
    if (usesRevision && notProvenGone.length > 0 && this.witness.hasLostRecord) {
      obstacles.push({ kind: "record-lost", servers: notProvenGone });
    }
    for (const server of spec.witness ? [] : notProvenGone) {
      if (!servers.includes(server)) obstacles.push({ kind: "may-return", server });
    }
    // An absent server fetches the configuration only from a server that its own configuration lists, and it may not
    // list this one if this one is new. A server is new until `voteTransfer.closed` has an entry for it.
    const { me, durable } = this.local, absentButKept = absent.filter((server) => servers.includes(server));
    const removesServer = spec.servers.some((server) => !servers.includes(server));
    if (removesServer && absentButKept.length > 0 && durable.voteTransfer.closed[me] === undefined) {
      obstacles.push({ kind: "unacquainted", servers: absentButKept });
    }
    // A replacement machine is held back only if this server has recorded the old machine (`machine_replacements.ts`).
    for (const server of difference.replaced.filter((one) => notProvenGone.includes(one))) {
      if (this.local.durable.machines?.[server] === undefined) obstacles.push({ kind: "machine-unknown", server });
    }
    return obstacles;
  }
}

function mayAbsentServerReturn({ absent, gone }: RequestedConfig): boolean {
  return absent.some((server) => !gone.includes(server));
}
