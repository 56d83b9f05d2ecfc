/**
 * Makes, wins and withdraws this server's *claims*: requests for the votes to run a group under a new epoch.
 *
 * A server claims a group only if a majority has indicated beforehand that it would agree. For this pre-vote, each
 * heartbeat lists the groups that its sender would grant. So a server in a minority never disrupts a healthy active
 * server with a higher epoch.
 *
 * A claim that only *clears* a group starts nothing. Winning it proves that the group no longer runs anywhere under an
 * earlier configuration (`reconfiguration/old_config_guard.ts`).
 *
 * @module
 */
import { assert } from "../assert.ts";
import type { DiscardRequests } from "../replicas/discard_requests.ts";
import type { ReplicaFitness } from "../replicas/replica_fitness.ts";
import type { ConfigRevisions } from "../reconfiguration/revisions.ts";
import type { OldConfigGuard } from "../reconfiguration/old_config_guard.ts";
import type { Lease } from "../votes/lease_record.ts";
import type { GroupRun } from "./group.ts";
import type { Intents } from "./intents.ts";
import type { LocalContext } from "../local_context.ts";
import { hasNext } from "../numbers.ts";
import { info } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { Election } from "../votes/election.ts";
import type { VoteRecord } from "../votes/vote_record.ts";
import type { StartThrottle } from "./start_throttle.ts";
import type { TakeoverChecks } from "./takeover_checks.ts";

/** The facts that are needed when a claim is won. */
export interface ClaimsState {
  /** The vote record as it was before this server's claim. */
  before: Map<string, VoteRecord>;
  /** The groups whose latest claim only clears them. */
  clearing: Set<string>;
}

/** Returns the state before the first claim. */
export function newClaims(): ClaimsState {
  return { before: new Map(), clearing: new Set() };
}

/** The claims of one server. */
export class Claims {
  constructor(
    private readonly state: ClaimsState,
    private readonly local: LocalContext,
    private readonly election: Election,
    private readonly takeoverChecks: TakeoverChecks,
    private readonly intents: Intents,
    private readonly startThrottle: StartThrottle,
    private readonly replicas: ReplicaFitness,
    private readonly discardRequests: DiscardRequests,
    private readonly revisions: ConfigRevisions,
    private readonly oldConfigGuard: OldConfigGuard,
  ) {}

  /**
   * Wins or withdraws the pending claims of `groups`. No vote is requested and nothing is won before the claim is on
   * disk. No group is started if the machine is about to be shut down or rebooted (`isPoweringOff`).
   */
  resolvePending(groups: readonly GroupRun[], isPoweringOff: boolean): void {
    const { nowMs, spec: { timing } } = this.local;
    for (const run of groups) {
      const { lease } = run;
      if (run.phase !== "claiming" || !lease) continue;
      const onlyClears = this.isClearing(run);
      const notReady = this.revisions.whyNotReady(run.name) ??
        (onlyClears ? undefined : this.replicas.whyNotReady(run));
      const blockedBy = onlyClears ? undefined : this.oldConfigGuard.waitsFor(run.name);
      if (!this.election.hasOwnVote(run)) {
        this.withdraw(run, { kind: "outvoted" });
      } else if (notReady !== undefined) {
        this.withdraw(run, { kind: "server", server: this.local.me, is: notReady });
      } else if (blockedBy !== undefined) this.withdraw(run, blockedBy);
      else if (!this.election.isRequested(run)) continue;
      else {
        lease.askedMs = Math.min(lease.askedMs, nowMs);
        if (this.election.isAgreed(lease) && onlyClears) this.#winToClear(run, lease);
        else if (this.election.isAgreed(lease)) {
          if (!isPoweringOff && !this.startThrottle.isAtLimit(run)) this.#win(run);
        } else if (nowMs >= lease.askedMs + timing.leaseMs / 2 && !this.election.isInFlight(lease)) {
          this.withdraw(run, { kind: "not-agreed", withinMs: Math.round(nowMs - lease.askedMs) });
        }
      }
    }
  }

  /** Returns why a group that this server should run can't be claimed now; undefined if it can. */
  waitsFor(run: GroupRun): Why | undefined {
    const latest = this.election.latestEpoch(run.name);
    if (!hasNext(latest)) return { kind: "epochs-ended", epoch: latest };
    if (this.local.nowMs < run.nextClaimMs) return { kind: "claim-pause" };
    return this.takeoverChecks.waitsFor(run) ?? this.startThrottle.waitsFor(run);
  }

  /** Notes that another server runs the group, so that a later start here is a failover. */
  runsElsewhere(run: GroupRun): void {
    this.startThrottle.recordRunning(run);
  }

  /** Returns why a claim is stuck on this server's slow disk, before any vote was requested; undefined if it is not. */
  stuckOnDisk(run: GroupRun): ReturnType<Election["stuckOnDisk"]> {
    return this.election.stuckOnDisk(run);
  }

  /** Claims a group. `placement` is the reason why this server was chosen. */
  claim(run: GroupRun, placement: Why): void {
    assert(!run.spec.removed, "a server must not request votes to start a group that is no longer configured");
    const { epoch, before } = this.election.claim(run.name);
    this.state.before.set(run.name, before);
    this.state.clearing.delete(run.name);
    this.startThrottle.recordClaim();
    run.claim(epoch, {
      kind: "chosen",
      placement,
      before: this.takeoverChecks.previousHolderStatus(before, placement),
    });
    this.local.log(info({ kind: "claim", group: run.name, epoch, me: this.local.me, why: run.why }));
  }

  /** Claims a group only to prove that it runs nowhere under an earlier configuration. */
  claimToClear(run: GroupRun): void {
    this.state.clearing.add(run.name);
    run.claim(this.election.claim(run.name).epoch, { kind: "to-clear" });
  }

  /** Returns whether the group's current claim only clears it. */
  isClearing(run: GroupRun): boolean {
    return run.phase === "claiming" && this.state.clearing.has(run.name);
  }

  /** Wins a claim that only clears the group, and releases the group at once. Gives up after one lease time. */
  #winToClear(run: GroupRun, lease: Lease): void {
    const withinMs = Math.round(this.local.nowMs - lease.askedMs);
    if (this.oldConfigGuard.clearIfProven(run)) {
      this.election.win(lease);
      run.release(run.why);
    } else if (withinMs >= lease.timing.leaseMs) this.withdraw(run, { kind: "not-agreed", withinMs });
  }

  /** Continues under a later epoch if the other server has recorded one of its own (see `Election.raiseEpoch`). */
  raiseEpoch(run: GroupRun): void {
    const peer = this.election.raiseEpoch(run);
    if (peer === undefined) return;
    this.local.log(info({ kind: "epoch-raised", group: run.name, epoch: run.epoch, me: this.local.me, peer }));
  }

  /** Withdraws a claim. */
  withdraw(run: GroupRun, why: Why): void {
    this.local.log(info({ kind: "claim-lost", group: run.name, epoch: run.epoch, why }));
    run.release(why);
    run.delayNextClaim(this.local.spec.timing.intervalMs * (1 + 3 * this.local.random()));
  }

  /** Wins the claim, determines whether this is a move, a failover or a plain start, and starts the group. */
  #win(run: GroupRun): void {
    assert(
      run.phase === "claiming" && run.lease !== null,
      "a server must request votes for a group before it acquires the group",
    );
    assert(this.election.hasOwnVote(run), "a server that acquires a group must still be voting for itself");
    const before = this.state.before.get(run.name);
    const votes = this.election.win(run.lease);
    const { version, by, to, recovery } = this.intents.of(run.name);
    const isMove = this.intents.pendingMoveTarget(run.name) === this.local.me && !recovery;
    const isOperatorStart = version > 0 && version > this.intents.served(run.name) && typeof by === "string" && !to;
    this.intents.markServed(run.name);
    const { me, totalVotes: total } = this.local;
    const wasWonByOther = before !== undefined && before.holder !== null && before.holder !== this.local.me &&
      before.won;
    const cause = isMove ? "move" : wasWonByOther && !(isOperatorStart && before.released) ? "failover" : "start";
    this.local.log(info({ kind: "won", group: run.name, epoch: run.epoch, me, why: run.why, votes, total, cause }));
    const failedHolder = wasWonByOther && !before.released && before.holder ? before.holder : undefined;
    if (failedHolder !== undefined) this.takeoverChecks.recordTakeover(run, failedHolder);
    this.startThrottle.recordRunning(run);
    run.activate(cause, failedHolder, this.discardRequests.of(run.name));
  }
}
