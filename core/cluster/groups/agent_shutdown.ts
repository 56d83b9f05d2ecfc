/**
 * Shuts this server's agent down gracefully (the server *leaves*), on request or as a final action. The server stops
 * its groups, transfers its vote if the others need it, announces that it has left, and exits. If other servers are
 * leaving too, it keeps confirming their leases until their groups are down. Each stage has a deadline. A server that
 * can't finish gracefully exits anyway, and the others treat it as crashed.
 *
 * ## The evacuation before a power action
 *
 * When a group is *stuck* (it failed to stop) and the machine must be shut down or rebooted, the other groups are first
 * stopped gracefully. This evacuation lasts only while a majority confirms every stuck group, so that no other server
 * can acquire one (`votes/voter.ts`, `stopping/last_resort.ts`). The power action (the shutdown or reboot) happens
 * before the first of these confirmations expires, which is sooner than it would after self-fencing.
 *
 * @module
 */
import type { Dependencies } from "./dependencies.ts";
import type { ConfigRevisions } from "../reconfiguration/revisions.ts";
import type { GroupRun } from "./group.ts";
import { mayBeActive } from "./status.ts";
import type { VoteTransfer } from "../votes/vote_transfer.ts";
import type { LocalContext } from "../local_context.ts";
import type { GroupWaits } from "../protocol/group_waits.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import type { StopOccasion } from "../spec.ts";
import type { Leases } from "../votes/lease.ts";
import type { AgentRestarts } from "../freeze/agent_restarts.ts";

/** The longest evacuation, unless a group has a longer `stopTime`. The stuck group is down meanwhile. */
const EVACUATION_MS = 60_000;
/**
 * The time for the news that the groups are released to reach the other servers after an evacuation, in heartbeat
 * intervals.
 */
const RELEASE_INTERVALS = 2;

/** The shortest time that a shutdown allows a startup cleanup that withholds a vote that the other servers need. */
const WITHHELD_VOTE_WAIT_MS = 30_000;

/** A power action on this machine. */
export interface PowerRequest {
  action: "shutdown" | "reboot";
  /** True if the action counts towards the limit on the number of reboots and shutdowns. */
  counts: boolean;
}

/** The progress of the shutdown. */
export interface AgentShutdownState {
  /** Why the server leaves; null if it stays. */
  reason: Why | null;
  /** When a graceful shutdown began; null if none has. */
  beganMs: number | null;
  /** The power action that follows; null if the machine stays on. Its reason may be more recent than `reason`. */
  power: (PowerRequest & { reason: Why }) | null;
  /** When the evacuation ends; null if none has begun. */
  evacuationEndsMs: number | null;
  /** True for a final action, which waits for nothing. */
  forced: boolean;
  /** True if the agent must stay down, instead of being restarted. */
  final: boolean;
  /** When all groups were down; null before. */
  downMs: number | null;
  /** True if this server will not transfer its vote, so that there is no transfer to wait for. */
  voteTransferDone: boolean;
  exited: boolean;
}

/** Returns the state of a server that stays. */
export function newAgentShutdown(): AgentShutdownState {
  return {
    reason: null,
    beganMs: null,
    power: null,
    evacuationEndsMs: null,
    forced: false,
    final: false,
    downMs: null,
    voteTransferDone: false,
    exited: false,
  };
}

/** The graceful shutdown of one agent. */
export class AgentShutdown {
  constructor(
    private readonly state: AgentShutdownState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly groupWaits: GroupWaits,
    private readonly voteTransfer: VoteTransfer,
    private readonly dependencies: Dependencies,
    private readonly groups: readonly GroupRun[],
    private readonly leases: Leases,
    private readonly agentRestarts: AgentRestarts,
    private readonly revisions: Pick<ConfigRevisions, "mayGetVote">,
  ) {}

  get leaving(): boolean {
    return this.state.reason !== null;
  }

  /** True if the machine will also be shut down or rebooted. */
  get hasPowerAction(): boolean {
    return this.state.power !== null;
  }

  /** True if all groups are down, apart from those that outlive the agent, so that heartbeats may announce `left`. */
  get left(): boolean {
    return this.state.downMs !== null;
  }

  /** Begins the shutdown. `keep` lists the groups that should keep running because the agent restarts. */
  begin(why: Why, keep: readonly string[] = []): void {
    if (this.state.reason !== null) return;
    this.agentRestarts.keepRunning(keep);
    this.state.reason = why;
    this.state.beganMs = this.local.nowMs;
    this.local.log(info({ kind: "leaving", me: this.local.me, why }));
    this.local.urgent = true;
  }

  /** Leaves because of a final action. If `power` is null, the machine stays on. With `final`, the agent stays down. */
  force(why: Why, power: PowerRequest | null, final = false): void {
    if (power) this.state.power = { ...power, reason: why };
    this.state.final ||= final;
    this.state.forced = true;
    this.agentRestarts.cancel();
    // Waiting does not help a group that can't be stopped. Powering the machine off stops it.
    if (this.groups.some(({ phase }) => phase === "stuck")) {
      this.state.reason ??= why;
      this.#evacuate();
    } else this.begin(why);
  }

  /** Advances the shutdown. */
  proceed(): void {
    if (this.state.reason === null || this.state.exited) return;
    const isStuck = this.groups.some((run) => run.phase === "stuck");
    if (this.state.evacuationEndsMs !== null || (isStuck && this.state.power)) return this.#evacuate();
    const skipsWaits = this.state.forced || this.agentRestarts.keepsAny;
    for (const run of this.groups) {
      if (run.frozen || run.blocked) continue;
      if (this.agentRestarts.keeps(run)) continue;
      // `stopping/failed_stops.ts` retries this stop, and decides how the agent can exit.
      if (run.failedStop) continue;
      const stopWait = !skipsWaits && run.phase === "online" && this.dependencies.stopWait(run, this.#occasion());
      if (!stopWait) run.stop("stop", { kind: "leaves", server: this.local.me });
    }
    if (this.groups.some((run) => run.phase === "stuck")) return;
    // A blocked group (`blocked_groups.ts`) has a resource that failed to stop. Wait for its first cleanup, which stops its
    // other resources.
    if (!this.state.power && this.groups.some((run) => run.blocked && run.leftover === null)) return;
    if (this.groups.some((run) => (run.leased && !this.agentRestarts.isReady(run)) || run.phase === "claiming")) return;
    if (this.state.downMs === null) {
      const mayWait = !skipsWaits && this.local.nowMs - this.state.beganMs! < this.#withheldVoteWaitMs();
      if (mayWait && this.voteTransfer.isWithheld && this.#neededTaker() !== undefined) return;
      this.state.downMs = this.local.nowMs;
      this.local.urgent = true;
      this.#transferVoteIfNeeded();
    }
    const waitMs = this.local.spec.timing.leaseMs / (this.agentRestarts.keepsAny ? 2 : 1);
    if (!this.state.voteTransferDone && !this.voteTransfer.given && this.local.nowMs - this.state.downMs < waitMs) {
      return;
    }
    // Wait one more interval, so that the others receive the announcement even if one packet is lost.
    if (this.local.nowMs - this.state.downMs < this.local.spec.timing.intervalMs) return;
    if (!skipsWaits && this.#isAnotherStillStopping()) return;
    this.#exit();
  }

  /** Returns how long to wait for a withheld vote. It covers each group's wait, after which only a freeze withholds it. */
  #withheldVoteWaitMs(): number {
    return Math.max(WITHHELD_VOTE_WAIT_MS, ...this.groups.map(({ name }) => this.groupWaits.waitMs(name)));
  }

  /** Stops the groups that are not stuck, and exits as soon as waiting is useless or unsafe. */
  #evacuate(): void {
    const { state, local: { nowMs, me, spec: { timing: { intervalMs } } } } = this;
    if (state.exited) return;
    // Exit now unless every group may stay up for another heartbeat interval, because the next step may be that far
    // away.
    if (!state.power || !this.groups.every((run) => this.#mayStayUpUntil(run, nowMs + intervalMs))) return this.#exit();
    const groupsToStop = this.groups.filter((run) => run.leased && run.phase !== "stuck");
    if (state.evacuationEndsMs === null) {
      if (groupsToStop.length === 0) return this.#exit();
      const withinMs = Math.max(EVACUATION_MS, ...groupsToStop.map(({ timing }) => timing.stopTimeMs));
      state.evacuationEndsMs = nowMs + withinMs;
      const groups = groupsToStop.map(({ name }) => name);
      this.local.log(warning({ kind: "evacuating", groups, action: state.power.action, withinMs }));
    }
    for (const run of groupsToStop) run.stop("failover", { kind: "leaves", server: me });
    if (groupsToStop.length === 0) {
      state.evacuationEndsMs = Math.min(state.evacuationEndsMs, nowMs + RELEASE_INTERVALS * intervalMs);
    }
    if (nowMs >= state.evacuationEndsMs) this.#exit();
  }

  /**
   * Returns whether the group allows the machine to stay on until `ms`. A stuck group needs its lease until then, or
   * fresh confirmations if its self-fencing has failed too (`lost`).
   */
  #mayStayUpUntil({ phase, lost, lease }: GroupRun, ms: number): boolean {
    if (lost) return ms < this.leases.renewedUntilMs(lease);
    return phase === "stuck" ? ms < this.leases.untilMs(lease) : phase !== "emergency-stop";
  }

  /**
   * Returns whether another leaving server is still stopping a group, and so needs this server's votes. That stop has
   * its own deadlines.
   */
  #isAnotherStillStopping(): boolean {
    return this.local.others.some((server) => {
      const heartbeat = this.peers.isReachable(server) ? this.peers.heartbeat(server) : null;
      if (!heartbeat?.leaving || heartbeat.left) return false;
      return Object.values(heartbeat.groups).some(({ status }) => status === "online" || status === "offline-pending");
    });
  }

  /** Returns the occasion of the stop. If no server stays, the whole cluster stops. */
  #occasion(): StopOccasion {
    const anotherServerStays = this.local.others.some((server) =>
      this.peers.isReachable(server) && !this.peers.left(server) && !this.peers.heartbeat(server)?.leaving
    );
    return anotherServerStays ? "server" : "cluster";
  }

  /** Returns the server that should get this one's vote, if the remaining servers would have no majority without it. */
  #neededTaker(): string | undefined {
    const remaining = this.local.others.filter((server) => this.peers.isReachable(server) && !this.peers.left(server));
    const votes = new Set(remaining.flatMap((server) => this.peers.heartbeat(server)?.votes ?? []));
    const activeServer = remaining.find((server) =>
      this.groups.some(({ name }) => this.peers.groupReport(server, name)?.status === "online")
    );
    const taker = [activeServer, ...remaining].find((server) =>
      server !== undefined && this.groupWaits.canKeepPromises(server) && this.revisions.mayGetVote(server) &&
      !this.#leavesWithoutState(server)
    );
    // The remaining server itself reports whether the witness or tie-breaker (`third`) counts for it. A server that has
    // just started may reach it without having its vote yet.
    const hasThird = taker !== undefined && this.peers.heartbeat(taker)?.third;
    // A tie-breaker votes only if every reachable server agrees, and a server without its vote can't.
    const isBlocked = this.local.spec.tieBreaker &&
      remaining.some((server) => this.peers.heartbeat(server)?.votes.length === 0);
    const externalVotes = hasThird && !isBlocked ? 1 : 0;
    return votes.size + externalVotes < this.local.majority ? taker : undefined;
  }

  /**
   * Returns whether `server` has lost its state, runs nothing, and is leaving. It may be waiting for its startup cleanup,
   * and would only exit with this server's vote, which this server needs if it returns alone.
   */
  #leavesWithoutState(server: string): boolean {
    const heartbeat = this.peers.heartbeat(server);
    return heartbeat?.leaving === true && heartbeat.voteTransfer.unsure.length > 0 &&
      !Object.values(heartbeat.groups).some(({ status }) => mayBeActive(status));
  }

  #transferVoteIfNeeded(): void {
    const taker = this.#neededTaker();
    if (taker === undefined) {
      this.state.voteTransferDone = true;
      return;
    }
    const { knowsSerial, isWithheld } = this.voteTransfer;
    if (!knowsSerial || isWithheld) {
      this.state.voteTransferDone = true;
      const unheard = this.local.others.filter((server) => !this.peers.everHeard(server));
      this.local.log(warning({ kind: "vote-kept", me: this.local.me, unheard }));
      return;
    }
    this.voteTransfer.give(taker);
  }

  #exit(): void {
    const { reason, exited } = this.state;
    if (exited || reason === null) return;
    this.state.exited = true;
    this.voteTransfer.logIfUnconfirmed();
    const facts = { me: this.local.me, why: reason };
    this.local.log(this.left ? info({ kind: "left", ...facts }) : warning({ kind: "left-at-once", ...facts }));
    this.local.urgent = true;
    if (this.state.power) this.local.issueCommand({ do: "power", ...this.state.power });
    this.local.issueCommand({ do: "exit", reason, ...(this.state.final ? { final: true } : {}) });
  }
}
