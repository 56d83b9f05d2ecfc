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
import type { Local } from "../local.ts";
import type { ClusterVersion } from "../protocol/cluster_version.ts";
import type { ApplyObstacle } from "../reasons/configuration.ts";
import type { Fencing } from "../stopping/fencing.ts";
import { REVISIONS_VERSION } from "../votes/durable.ts";
import type { Witness } from "../votes/witness.ts";
import type { Difference } from "./difference.ts";
import { FINAL_RETIMING_STAGE, nextRevision, type Proposal, stampKey } from "./revision.ts";
import type { ConfigRevisions } from "./revisions.ts";
import type { Regrouping } from "./regrouping.ts";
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

/** The result of `Proposals.decide`. */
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
export class Proposals {
  constructor(
    private readonly local: Local,
    private readonly version: ClusterVersion,
    private readonly revisions: ConfigRevisions,
    private readonly regrouping: Regrouping,
    private readonly retiming: Retiming,
    private readonly fencing: Fencing,
    private readonly witness: Witness,
  ) {}

  /** Returns what applying a configuration would involve. Has no side effects. */
  decide(wanted: RequestedConfig): ProposalDecision {
    const { difference, servers, absent } = wanted;
    const { record, unknown } = this.revisions;
    const stamped = [...unknown.map(stampKey), ...record.voided].map((key) => parseInt(key));
    const asked = [this.local.me, ...this.local.others.filter((server) => !absent.includes(server))];
    const isNeeded = this.#needsRevision(wanted);
    const staying = this.local.spec.servers.filter((server) => asked.includes(server) || servers.includes(server));
    // These servers keep the cluster from raising its version for a change that needs a revision.
    const old = !isNeeded || this.version.uses >= REVISIONS_VERSION
      ? []
      : staying.filter((server) =>
        !wanted.gone.includes(server) && (this.version.speaks(server) ?? 0) < REVISIONS_VERSION
      );
    const usesRevision = this.version.uses >= REVISIONS_VERSION || (isNeeded && old.length === 0);
    // The new generation must be later than every one that may have been committed or stamped.
    const latest = Math.max(wanted.generation, record.edition.generation, this.revisions.abandoned, ...stamped);
    const generation = latest + 1 + (usesRevision && this.#mayMissCommits(wanted) ? SKIPPED_GENERATIONS : 0);
    const revision = nextRevision(record, difference, { generation, digest: wanted.digest, servers });
    const proposal = usesRevision
      ? { edition: revision, asked, strict: absent.length > 0, over: unknown.map(stampKey) }
      : null;
    const { uses, couldUse } = this.version.view();
    const raises = uses < REVISIONS_VERSION && (usesRevision || (wanted.hasStopTime === true && couldUse !== null));
    const obstacles = this.#obstacles(wanted, usesRevision);
    // Without a revision, nothing keeps an outdated server from starting a changed group, and nothing replaces a stamp.
    if (old.length > 0 && (mayReturn(wanted) || wanted.presented || unknown.length > 0)) {
      obstacles.push({ kind: "needs-version", version: REVISIONS_VERSION, old });
    }
    // Baton 0.1.0 does not notice that a new resource is one that it still runs in another group.
    const behind = (wanted.behind ?? []).filter((server) => (this.version.speaks(server) ?? 0) < REVISIONS_VERSION);
    if (!usesRevision && difference.gainers.length > 0 && behind.length > 0) {
      obstacles.push({ kind: "still-applies", servers: behind });
    }
    if (raises && wanted.presented) obstacles.push({ kind: "needs-version", version: REVISIONS_VERSION, old: [] });
    return { generation, proposal, old, raisesTo: raises ? REVISIONS_VERSION : null, obstacles };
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
      absent.some((server) => !gone.includes(server) && this.version.usedBy(server) < REVISIONS_VERSION);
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

  #obstacles(wanted: RequestedConfig, usesRevision: boolean): ApplyObstacle[] {
    const { difference, servers, absent, gone, generation } = wanted;
    const { record: { edition: revision, stage }, has, unknown } = this.revisions;
    const { spec } = this.local;
    const found: ApplyObstacle[] = [];
    // The next revision is derived from the difference to the latest configuration, so this server must have that one.
    const latest = Math.max(generation, mayReturn(wanted) ? revision.generation : 0);
    if (usesRevision && has < latest) found.push({ kind: "file-behind", generation: latest });
    for (const stamp of unknown) {
      const away = this.revisions.holdersOf(stamp)
        .filter((one) => (absent.includes(one) || !spec.servers.includes(one)) && !gone.includes(one));
      if (away.length > 0) found.push({ kind: "later-file", generation: stamp.generation, servers: away });
    }
    const { uncleared } = this.regrouping;
    if (difference.votes && uncleared.length > 0) found.push({ kind: "not-seen-down", groups: uncleared });
    if (difference.times && revision.times && stage > 0 && stage < FINAL_RETIMING_STAGE) {
      found.push({ kind: "still-retimes", servers: this.retiming.awaited });
    }
    if (usesRevision && spec.witness && absent.length > 0 && !this.witness.isReachable()) {
      found.push({ kind: "witness-needed" });
    }
    const proven = [...gone, ...this.fencing.terminatedServers()];
    const unproven = absent.filter((server) => !proven.includes(server));
    if (usesRevision && unproven.length > 0 && this.witness.hasLostRecord) {
      found.push({ kind: "record-lost", servers: unproven });
    }
    for (const server of spec.witness ? [] : unproven) {
      if (!servers.includes(server)) found.push({ kind: "may-return", server });
    }
    // An absent server fetches the configuration only from a server that its own configuration lists, and it may not
    // list this one if this one is new. A server is new until `voteTransfer.closed` has an entry for it.
    const { me, durable } = this.local, absentButKept = absent.filter((server) => servers.includes(server));
    const removes = spec.servers.some((server) => !servers.includes(server));
    if (removes && absentButKept.length > 0 && durable.voteTransfer.closed[me] === undefined) {
      found.push({ kind: "unacquainted", servers: absentButKept });
    }
    // A replacement machine is held back only if this server has recorded the old machine (`replacements.ts`).
    for (const server of difference.replaced.filter((one) => unproven.includes(one))) {
      if (this.local.durable.machines?.[server] === undefined) found.push({ kind: "machine-unknown", server });
    }
    return found;
  }
}

function mayReturn({ absent, gone }: RequestedConfig): boolean {
  return absent.some((server) => !gone.includes(server));
}
