/**
 * The engine of one server: a pure state machine that decides which groups run here. A step takes an event and the
 * time, updates the state, and returns commands and journal entries (`reasons`).
 *
 * The engine has no clock and does no I/O. A driver (the agent or the simulator) passes it events with the time at
 * which they happened. The driver executes the {@linkcode Output} of each step at once: it begins to write `persist`,
 * sends the heartbeat and runs the commands. Whatever must wait for that write waits inside the engine
 * (`votes/state_disk.ts`). For each group, only the latest `activate`, `deactivate` or `fence` counts: a new one cancels the
 * previous one, and only the latest is answered. The driver sends `tick` no later than `wakeMs`; an earlier tick does
 * no harm.
 *
 * Every step, whatever the event, first checks whether a lease has expired since the previous step.
 *
 * There are two shortcuts. A step may handle several heartbeats and results, and decide only once. And a heartbeat
 * marked `unchanged` only renews leases: the decisions are skipped unless it has changed something else here. Both are
 * as safe as an engine that runs slowly, and the next scheduled step makes up for skipped decisions.
 *
 * @module
 */
import type { Event, OperatorRequest, Output } from "./events.ts";
import { groupsToRebuild, isReloadable, specInUse } from "./reconfiguration/reload.ts";
import { type ConfigRevisionRecord, NO_REVISION } from "./reconfiguration/revision.ts";
import type { ConfigProposals } from "./reconfiguration/proposals.ts";
import type { Queries } from "./queries.ts";
import { restartInPlace } from "./groups/restart_request.ts";
import type { GroupRun } from "./groups/group.ts";
import { type Parts, partsOf } from "./parts.ts";
import { heartbeatOf } from "./protocol/heartbeat.ts";
import type { Heartbeat, SwitchRelease } from "./protocol/message.ts";
import { error } from "./reasons.ts";
import type { ClusterSpec } from "./spec.ts";
import { isStanding } from "./standing_requests.ts";
import { switchActedMs } from "./stopping/stop_budget.ts";
import { type EngineStart, type EngineState, forkOf, newState, reconfigureState } from "./state.ts";
import {
  AT_RISK_HEARTBEAT_FACTOR,
  type GroupTiming,
  groupTiming,
  hasSameLease,
  ROUND_TRIP_MS,
  type Timing,
} from "./timing.ts";
import { markTimingStale, shorten } from "./votes/lease_record.ts";
import { isReleasedBySwitch } from "./votes/switch_release.ts";
import { type View, view } from "./view.ts";
import { voterSetOf } from "./votes/voter_set.ts";

export type { EngineStart } from "./state.ts";

/** Returns whether the event reports that the group is fenced under its current epoch. */
function provesFenced(event: Event, { name, epoch }: GroupRun): boolean {
  const isFenced = event.type === "self-fenced" || (event.type === "emergency-stopped" && !event.failure);
  return isFenced && event.group === name && event.epoch === epoch;
}

/**
 * The engine of one server. Its work is done by components (`parts.ts`), and each `run` is the state machine of one
 * group on this server (`GroupRun`). Events, phases and stored fields keep older names, which `events.ts` lists: `file`
 * is the configuration, `edition` its revision, `copy` a replica, `sweep` the startup cleanup, and `emergency-stop`
 * self-fencing.
 */
export class Engine {
  readonly #state: EngineState;
  /** The components that operate on the state. They are recreated when the configuration changes. */
  #parts: Parts;
  /** The configuration, and the revision record with which the components' spec was derived from it (`specInUse`). */
  #config: { spec: ClusterSpec; record: ConfigRevisionRecord };

  /** Starts a new engine, or forks an existing one. */
  constructor(from: EngineStart | Engine) {
    if (from instanceof Engine) {
      this.#state = forkOf(from.#state);
      this.#parts = partsOf(from.#parts.local.spec, this.#state);
      this.#config = from.#config;
    } else {
      this.#state = newState(from);
      this.#parts = partsOf(from.spec, this.#state);
      this.#config = { spec: from.spec, record: NO_REVISION };
    }
  }

  /** Returns an independent engine in the same state. Given the same events, both produce the same output. */
  fork(): Engine {
    return new Engine(this);
  }

  /** Returns the engine's state tree (`state.ts`). The caller may only read it, and only before the next step. */
  state(): Readonly<EngineState> {
    return this.#state;
  }

  /** Cheap queries for single facts, for frequent callers. */
  get queries(): Queries {
    return this.#parts.queries;
  }

  /** Decides whether this server may apply a new configuration to the cluster, and reports the progress of that. */
  get proposals(): ConfigProposals {
    return this.#parts.proposals;
  }

  /** The timing in effect now. During a change of timing, it matches neither the old nor the new configuration. */
  get timingInUse(): Timing {
    return this.#parts.local.spec.timing;
  }

  /** True while this server sees a majority of the votes. */
  get hasQuorum(): boolean {
    return this.#parts.votes.reachable().length >= this.#parts.local.majority;
  }

  /** True if a majority has recently been slow to acknowledge this server's heartbeats. */
  get lags(): boolean {
    return this.#parts.lateness.laggedAgoMs < this.timingInUse.leaseMs;
  }

  /** Returns whether the machine of another server is proven gone. */
  isGone(server: string): boolean {
    return this.#parts.replacements.isGone(server);
  }

  /**
   * Handles one event, after the `earlier` ones that were queued before it. `nowMs` never decreases. The order of the
   * decisions matters: each one relies on those above it.
   */
  step(event: Event, nowMs: number, earlierEvents: readonly Event[] = []): Output {
    const { local } = this.#state;
    local.nowMs = Math.max(local.nowMs, nowMs);
    const maySkipDecisions = this.#isRoutine(event) && earlierEvents.every((one) => this.#isRoutine(one));
    // 1. Self-fence where a lease has expired, before a late heartbeat could renew it.
    this.#enforceLeases(event, earlierEvents);
    // 2. Handle the events.
    this.#handleAll(event, earlierEvents);
    if (maySkipDecisions && this.#isIdle()) return { commands: [], reasons: [], wakeMs: this.#state.starts.dueMs };
    // 3. Settle the configuration in use. This may replace all components.
    this.#updateConfiguration();
    // 4. Settle which votes count, and for how long they are promised.
    this.#updateMembership();
    // 5. Give up all groups if a peer that can't read this server's heartbeats may start them.
    this.#yieldToBlindServer();
    // 6. Update what depends only on the passage of time.
    this.#updateTimers();
    // 7. Win or lose the open claims with the votes that have arrived.
    this.#settleClaims();
    // 8. Self-fence where a hung disk calls for it. Then resume or give up the groups that have self-fenced.
    this.#parts.hungDisk.abandonGroups();
    this.#advanceFencedGroups();
    // 9. Advance operators' requests: restarts, freezes (maintenance mode), the shutdown and resets.
    this.#advanceOperatorRequests();
    // 10. Decide for each group whether it starts, stays, moves or stops here.
    this.#parts.cloudAddresses.advance();
    this.#placeGroups();
    this.#parts.cloudMoves.advance();
    // 11. Start and stop the monitors accordingly.
    this.#parts.monitors.update(this.#parts.leave.leaving);
    // 12. Send what these decisions need from the fence, the witness and the other voters.
    this.#requestVotes();
    // 13. Record the outcome: which replicas are current, and which services are served or under maintenance.
    this.#recordOutcome();
    return this.#output();
  }

  /** Returns when the lease of a group ends, on the clock of `nowMs`; -Infinity if there is none. */
  leaseUntilMs(group: string): number {
    const { groupByName, leases } = this.#parts;
    return leases.untilMs(groupByName.get(group)?.lease ?? null);
  }

  /** Returns the times of a group under its present lease. */
  timing(group: string): GroupTiming {
    const { groupByName, local } = this.#parts;
    return groupByName.get(group)?.timing ?? groupTiming(local.spec, {});
  }

  /**
   * Returns the message with which a group's dead man's switch may release the group after stopping it, so that another
   * server takes over early; null if peers would ignore that message.
   */
  switchRelease(group: string): SwitchRelease | null {
    const { groupByName, local: { spec, me, incarnation } } = this.#parts;
    const run = groupByName.get(group);
    return run && isReleasedBySwitch(spec, run.spec) ? { from: me, incarnation, group, epoch: run.epoch } : null;
  }

  /** Returns everything that the status shows. */
  view(): View {
    return view(this.#parts);
  }

  #handle(event: Event): void {
    const { resumeCheck, peers, presence, disk, tieBreaker, monitors, finalActions, fencing } = this.#parts;
    switch (event.type) {
      case "tick":
        return;
      case "heartbeat":
        resumeCheck.resumeIfFenced();
        if (!this.#parts.replacements.admits(event.heartbeat)) return;
        if (resumeCheck.withholdsHeartbeats) peers.recordArrivalOnly(event.heartbeat);
        else this.#handleHeartbeat(event.heartbeat);
        return;
      case "release":
        return resumeCheck.withholdsHeartbeats ? undefined : this.#parts.switchReleases.receive(event.release);
      case "unclear":
        return presence.recordSign(event);
      case "written":
        return disk.finishWrite(event.number);
      case "disk-stalled":
        return disk.test();
      case "tie-breaker":
        return tieBreaker.recordProbe(event.startedMs, event.reached, event.message);
      case "operator":
        return this.#handleOperatorRequest(event.request);
      case "file":
        if (event.tieBreakers) tieBreaker.resetForNewTarget();
        this.#reload(event.spec, event.rebuilt);
        return event.redefined?.forEach((group) => this.#forgetFailures(group));
      case "generation":
        return this.#parts.revisions.updateGenerations(event);
      case "proposal":
        return this.#parts.revisions.propose(event.proposal);
      case "vacate":
        return this.#parts.revisions.vacate(event.groups);
      case "joins":
        return this.#parts.replacements.noteReplacement(event.server);
      case "gone":
        return this.#parts.replacements.markGone(event.server);
      case "suspended":
        return resumeCheck.handleSleep(event);
      case "copy":
        return this.#parts.replicas.observe(event);
      case "verdict":
        this.#parts.cloudAddresses.observe(event.monitor, event.verdict);
        if (this.#parts.failedStops.observe(event.monitor, event.verdict)) return;
        return this.#parts.verdictRouter.receive(event.monitor, event.verdict);
      case "service-report":
        return this.#parts.maintenance.handleReport(event.resource, event.report);
      case "repaired":
        return this.#parts.verdictRouter.handleRepaired(event.monitor, event.tookMs);
      case "start-time":
        return monitors.recallStartTime(event.monitor, event.tookMs);
      case "script-done":
        return monitors.scriptEnded(event.monitor, event.request, event.failure);
      case "obstacles":
        this.#state.local.obstacles = event.obstacles;
        this.#state.local.urgent = true;
        return;
      case "new-resources":
        this.#state.blocks.newResources = event.resources;
        return;
      case "power-actions":
        return finalActions.setPowerActionCount(event.count);
      case "adopted":
        return this.#parts.freeze.handleAdoptionResult(event);
      case "inherited":
        return this.#parts.restarts.inherit(event);
      case "guarded":
        return this.#parts.freeze.handleArmResult(event);
      case "fenced":
        return fencing.handleResult(event);
      case "terminated":
        return resumeCheck.withholdsHeartbeats ? undefined : this.#parts.terminations.receive(event);
      default:
        return this.#handleGroupResult(event);
    }
  }

  /** Reloads the configuration. Throws if the change requires a restart of the engine. */
  #reload(config: ClusterSpec, alsoRebuilt: readonly string[] = []): void {
    const { local, groups, revisions, monitors } = this.#parts;
    const resetGroups = [...alsoRebuilt, ...groupsToRebuild(this.#config.spec, config)];
    const isUp = groups.some(({ name, active }) => active && resetGroups.includes(name));
    if (isUp || !config.servers.includes(local.me) || !isReloadable(this.#config.spec, config)) {
      throw new Error("the running agent can't apply this configuration without a restart");
    }
    const isReadded = ({ name, spec }: GroupRun) => spec.removed && config.groups.some((group) => group.name === name);
    const affectedGroups = groups.filter((run) => resetGroups.includes(run.name) || isReadded(run));
    for (const run of affectedGroups) if (run.phase === "claiming") run.release(run.why);
    monitors.stopRemoved(config.monitors);
    revisions.vacate([]);
    // A removed group needs no startup cleanup, because it was down.
    const toCleanUp = affectedGroups.filter(({ name }) => config.groups.some((group) => group.name === name));
    this.#rebuildParts(config, toCleanUp.map(({ name }) => name));
  }

  #handleAll(event: Event, earlierEvents: readonly Event[]): void {
    for (const [index, one] of earlierEvents.entries()) {
      this.#handle(one);
      // The event may have withdrawn the tie-breaker's vote, and the next event must start nothing under that lease.
      const mayEndLease = this.#config.spec.tieBreaker && (one.type === "heartbeat" || one.type === "tie-breaker");
      if (mayEndLease && (earlierEvents[index + 1] ?? event).type !== "heartbeat") {
        this.#checkLeases(event, earlierEvents);
      }
    }
    this.#handle(event);
  }

  #forgetFailures(group: string): void {
    this.#parts.groupByName.get(group)?.reset();
    this.#parts.monitors.reset(group);
  }

  /** Recreates the components for the configuration under the current revision. `resetGroups` get a fresh state. */
  #rebuildParts(config: ClusterSpec, resetGroups: readonly string[]): void {
    const { local: { spec: before }, revisions: { record }, groups, leases } = this.#parts;
    const spec = specInUse(config, record);
    const isSame = config === this.#config.spec && (spec === before || JSON.stringify(spec) === JSON.stringify(before));
    this.#config = { spec: config, record };
    if (isSame) return;
    for (const run of groups) {
      const group = spec.groups.find(({ name }) => name === run.name);
      if (group === undefined && run.phase === "claiming") run.release(run.why);
      if (group === undefined || run.lease === null) continue;
      if (spec.servers.join() !== before.servers.join()) leases.carryOver(run.lease, voterSetOf(spec));
      if (!hasSameLease(groupTiming(before, run.spec), groupTiming(spec, group))) markTimingStale(run.lease);
    }
    reconfigureState(this.#state, spec, resetGroups);
    const { peers, detectionPromise } = this.#parts = partsOf(spec, this.#state);
    if (spec.timing.detectionMs !== before.timing.detectionMs && detectionPromise.retime()) peers.resetSilence();
    peers.applyConfiguration();
    this.#state.heartbeats.nextMs = Math.min(this.#state.heartbeats.nextMs, this.#state.local.nowMs);
  }

  #handleOperatorRequest(request: OperatorRequest): void {
    const { local, leave, fencing, monitors, intents, standing, groups, candidateServers, freezeRequests } =
      this.#parts;
    const { replacements, dependencies, witness } = this.#parts;
    if (isStanding(request)) return void (local.refused = standing.handleRequest(request));
    switch (request.op) {
      case "leave":
        return leave.begin({ kind: "asked-to-leave", by: request.by }, request.keep);
      case "confirm-stopped": {
        // If the witness has lost its record, this confirmation allows a new one. That does not help while another
        // server holds this server's vote, because that server may return with a majority.
        const whyNoVote = this.#parts.voteTransfer.explain();
        const holder = whyNoVote?.kind === "vote-given" ? whyNoVote.to : undefined;
        const isConfirmationNeeded = replacements.isReplacementWaiting(request.server) ||
          (witness.lacksRecord && !holder);
        local.refused = fencing.confirm(request.server, request.by, isConfirmationNeeded);
        if (local.refused?.kind === "nothing-waits" && holder) local.refused = { kind: "vote-is-away", holder };
        if (local.refused !== undefined) return;
        witness.confirmOff(request.server);
        if (replacements.isReplacementWaiting(request.server)) replacements.markGone(request.server);
        return freezeRequests.endPinsOfStoppedServer(request.server, request.by);
      }
      case "freeze":
      case "thaw":
        return freezeRequests.handleRequest(request);
      case "restart":
        local.refused = restartInPlace(this.#parts, request);
        return;
      case "raise-version":
        local.refused = this.#parts.version.raise(request.by);
        return;
      case "fail-monitor":
        local.refused = monitors.force(request.monitor, request.clear, request.by);
        return;
      case "unblock": {
        const { group, by } = request;
        const run = this.#parts.groupByName.get(group);
        local.refused = run
          ? this.#parts.failedStops.unblock(run, by)
          : { kind: "no-group", group, groups: groups.map(({ name }) => name) };
        return;
      }
      case "discard": {
        const run = groups.find(({ name }) => name === request.group);
        local.refused = this.#parts.discards.handleRequest(request, run);
        return;
      }
      default: {
        local.refused = freezeRequests.refusal(request.group);
        if (local.refused !== undefined) return;
        const run = groups.find(({ name, spec }) => name === request.group && !spec.removed);
        const staysInPlace = !run || request.op !== "move" ||
          [undefined, request.to].includes(candidateServers.onlineServer(run));
        const obstacle = run && request.op === "move" && !request.force
          ? candidateServers.obstacle(run, request.to)
          : undefined;
        return intents.handleRequest(
          request,
          run && candidateServers.of(run),
          staysInPlace ? undefined : dependencies.whyMoveMustWait(run),
          obstacle,
        );
      }
    }
  }

  /** Handles the result of a group's command, or of its request to the witness. */
  #handleGroupResult(event: Extract<Event, { group: string }>): void {
    const { groupByName, witness, voter, finalActions, cloudAddresses } = this.#parts;
    const run = groupByName.get(event.group);
    if (!run) return;
    switch (event.type) {
      case "witness": {
        if (event.strained) this.#parts.starts.recordOverload();
        const news = witness.handleResponse(event, run.lease);
        if (news) voter.learnFromWitness(event.group, news);
        return;
      }
      case "switch-fired":
        // The dead man's switch takes the group down anyway. Nothing may start again under this epoch.
        if (run.isPastResuming || !run.leased) return;
        this.#parts.local.log(error({ kind: "switch-fired", group: run.name, epoch: run.epoch }));
        return run.selfFence({ kind: "switch-fired" });
      case "retimed":
        return this.#parts.retiming.handleRetimed(run, event.request, event.failure);
      case "unseen":
        return run.requireFullStopTime();
      case "swept":
        return run.startupCleanupEnded(event.failure, event.seen === true, event.resources);
      case "address":
        return cloudAddresses.receive(run, event.resource, event.news);
      case "reconciled":
        return cloudAddresses.reconciled(run, event.resource);
      case "probed":
        return this.#parts.cloudMoves.probed(run, event.reaches);
      case "activated":
        if (event.failure && cloudAddresses.excuses(run, event.resource, event.failure)) {
          return run.repeatStart(event.resource, event.epoch, event.failure);
        }
        return run.activated(event.resource, event.epoch, event.failure, finalActions, event.unfinished);
      case "start-finished":
        return run.startFinished(event.resource, event.epoch, event.failure, finalActions);
      case "deactivated":
        return run.deactivated(event.resource, event.epoch, event.failure, finalActions);
      case "self-fenced":
        return run.selfFenced(event.epoch);
      case "paused":
        return run.pauseHeld(event.epoch);
      case "pause-failed":
        return run.pauseFailed(event.epoch, event.message);
      case "resumed":
        return run.resumed(event.epoch, event.failure);
      case "emergency-stopped":
        return run.selfFencingEnded(event.epoch, event.failure, finalActions);
    }
  }

  #handleHeartbeat(received: Heartbeat): void {
    const {
      local,
      peers,
      presence,
      fencing,
      voter,
      voteTransfer,
      leave,
      intents,
      reminders,
      standing,
      groups,
      leases,
      splitBrain,
    } = this.#parts;
    const heartbeat = peers.admit(received);
    if (!heartbeat) return;
    presence.clearSigns(heartbeat);
    this.#parts.waits.receive(heartbeat);
    this.#parts.revisions.receive(heartbeat);
    this.#parts.replacements.receive(heartbeat);
    fencing.markAlive(heartbeat.from);
    this.#parts.witness.cancelConfirmedOff(heartbeat.from);
    // A transferred vote comes with the pins of the server that gave it: its records of where groups are frozen.
    local.data.doubtFrozen(heartbeat, local.pins);
    local.pins.receive(heartbeat);
    // The voter's answer also depends on the sender's data records, so merge those first.
    local.data.receive(heartbeat);
    // A voter that has lost its state must learn the vote records before it counts as informed (`voter.ts`).
    voter.learn(heartbeat);
    voteTransfer.receive(heartbeat);
    // A server without a vote has nothing to promise.
    if (voteTransfer.votes.length > 0 && !leave.left) voter.voteOnClaims(heartbeat);
    intents.receive(heartbeat);
    reminders.receive(heartbeat);
    standing.receive(heartbeat);
    for (const { lease } of groups) if (lease) leases.receive(lease, heartbeat);
    splitBrain.receive(heartbeat);
  }

  #isRoutine(event: Event): boolean {
    return event.type === "heartbeat" && event.unchanged === true &&
      this.#parts.peers.isMutuallyReachable(event.heartbeat.from);
  }

  /** Returns whether nothing is due, waits for a vote, or has to be sent, logged, persisted or executed. */
  #isIdle(): boolean {
    const { local, starts } = this.#state;
    return local.nowMs < starts.dueMs && !local.urgent && !local.dirty &&
      !this.#parts.resumeCheck.withholdsHeartbeats &&
      local.commands.length + local.reasons.length === 0 &&
      this.#parts.groups.every(({ phase }) => phase === "online" || phase === "offline");
  }

  #enforceLeases(event: Event, earlierEvents: readonly Event[]): void {
    const { resumeCheck, starts } = this.#parts;
    const sleptMs = resumeCheck.detectStall(event);
    starts.recordStep();
    this.#checkLeases(event, earlierEvents);
    if (sleptMs !== undefined) resumeCheck.handleLongStall(sleptMs);
  }

  #checkLeases(event: Event, earlierEvents: readonly Event[]): void {
    const { local, groups, leases, leaseReport, lateness, finalActions } = this.#parts;
    for (const run of groups) {
      // If this step brings the report that the group is fenced, a power action could not fence it any sooner.
      const isFenced = provesFenced(event, run) || earlierEvents.some((answer) => provesFenced(answer, run));
      if (!isFenced) run.checkSelfFencingDeadline(finalActions);
      if (!run.leased || run.phase === "emergency-stop" || run.lost) continue;
      const untilMs = run.lease ? leases.recordImplicitVotes(run.lease) : -Infinity;
      if (run.lease) shorten(run.lease, untilMs - local.nowMs);
      if (local.nowMs < untilMs) continue;
      const why = { kind: "lease-ended", group: run.name, why: leaseReport.explain(run.lease) } as const;
      if (run.lease) lateness.recordLostLease(run.lease, untilMs - run.timing.leaseMs);
      const switchAgoMs = switchActedMs(local.nowMs - untilMs, local.spec.timing.pauseMs);
      const pauses = switchAgoMs === null && this.#shouldPause(run);
      local.log(
        error({ kind: "lease-lost", group: run.name, epoch: run.epoch, why, switchAgoMs, ...(pauses && { pauses }) }),
      );
      run.selfFence(why, pauses);
    }
  }

  /**
   * Returns whether a group that has lost its lease is paused instead of stopped. A server whose acknowledgements
   * arrive late would pause repeatedly, so it yields to an eligible standby instead.
   */
  #shouldPause(run: GroupRun): boolean {
    const { leave, lateness, alternatives } = this.#parts;
    return run.canPause && !leave.leaving && !(lateness.slow && alternatives.statusOf(run).isStandbyReady);
  }

  #updateConfiguration(): void {
    const { revisions, witness, retiming } = this.#parts;
    revisions.voidAbandonedStamps((key) => witness.hasStamp(key));
    retiming.advance();
    if (revisions.record !== this.#config.record) this.#rebuildParts(this.#config.spec, []);
  }

  #updateMembership(): void {
    const { terminations, version, waits, replacements, voteTransfer, retiming, regrouping } = this.#parts;
    terminations.withdrawSuperseded();
    version.negotiate();
    waits.updatePromises();
    replacements.forgetRemovedServers();
    voteTransfer.reclaimIfAlone();
    retiming.retimeLeases();
    regrouping.update();
  }

  /**
   * Stops all groups, even frozen ones, before a "blind" peer starts them: one that can't read this server's heartbeats
   * (`unusable_packets.ts`).
   */
  #yieldToBlindServer(): void {
    const { local, presence, groups } = this.#parts;
    const condition = presence.whyMustYield();
    if (condition === undefined) return;
    for (const run of groups) {
      if (run.isPastResuming || !(run.active || run.phase === "claiming")) continue;
      local.log(error({ kind: "group-yielded", group: run.name, epoch: run.epoch, me: local.me, is: condition }));
      run.selfFence({ kind: "server", server: local.me, is: condition });
    }
  }

  #updateTimers(): void {
    const { standing, reminders, disk, lateness, detectionPromise, peers, presence } = this.#parts;
    standing.expireSuspensions();
    reminders.updateDurations();
    disk.logSlowness();
    lateness.measure();
    detectionPromise.expirePromises();
    peers.logUnreachable((server) => presence.latestFrom(server));
  }

  #settleClaims(): void {
    const { discards, claims, groups, leave, headStart } = this.#parts;
    discards.expire(groups);
    claims.resolvePending(groups, leave.hasPowerAction);
    headStart.trackQuorum();
  }

  #advanceFencedGroups(): void {
    const { groups, leaseWaivers, failedCleanups, pausedGroups, leave } = this.#parts;
    for (const run of groups) {
      leaseWaivers.updateWaiver(run);
      failedCleanups.retryOrEscalate(run);
      pausedGroups.resumeOrEnd(run, leave.leaving);
    }
  }

  #advanceOperatorRequests(): void {
    const { restarts, freeze, leave, standing } = this.#parts;
    restarts.advance(leave.leaving);
    freeze.advance(leave.leaving);
    leave.proceed();
    for (const name of standing.takeNewResets()) this.#forgetFailures(name);
  }

  #placeGroups(): void {
    const { groups, voter, leave, adoption, blocks, finalActions, failedStops, draining, decisions } = this.#parts;
    // After a disk loss, peers may still record an earlier incarnation of this server as a group's holder. That
    // incarnation no longer runs, so the group is released.
    for (const run of groups) if (run.phase === "offline" && voter.holds(run.name)) run.release(run.why);
    for (const run of groups) {
      if (run.phase === "sweeping" && run.spec.removed) this.#awaitRemovedGroup(run);
      if (run.phase === "sweeping") run.collectConfirmationsDuringCleanup();
      if (!leave.leaving) adoption.advance(run);
      blocks.advance(run);
      finalActions.superviseStop(run);
      draining.trackArrival(run);
      decisions.decide(run, leave.leaving);
      failedStops.advance(run);
      if (!leave.leaving) draining.moveIfDrained(run);
    }
  }

  #requestVotes(): void {
    const { groups, leave, fencing, witness, voter, claims } = this.#parts;
    if (!leave.leaving) fencing.fencePreemptively();
    for (const run of groups) witness.sendDueRequest(run);
    voter.announceOpenGroups(groups);
    // If a new claim needs no more votes than this server already has, it is won at once.
    claims.resolvePending(groups, leave.hasPowerAction);
  }

  #recordOutcome(): void {
    const { replicas, groups, leases, written, serving, maintenance } = this.#parts;
    replicas.update(groups, leases, written);
    serving.logChanges();
    maintenance.updateTracking();
  }

  /**
   * No startup cleanup is possible for a group that is no longer configured. Its release therefore waits for the full
   * time that the previous agent's dead man's switch may need, including any extension for an agent restart.
   */
  #awaitRemovedGroup(run: GroupRun): void {
    const { local, voter, waits, detectionPromise, restarts } = this.#parts;
    if (restarts.restartInProgress(run.name)?.server === local.me) return;
    const waitMs = waits.waitMs(run.name) + detectionPromise.excessMs;
    const mayBeUp = (!local.remembers || voter.holds(run.name)) && local.nowMs - local.startedMs < waitMs;
    if (!mayBeUp) run.release({ kind: "never-active" });
  }

  #output(): Output {
    const { local, heartbeats } = this.#state;
    const { disk, ending, leave, resumeCheck, starts, local: { spec: { timing } } } = this.#parts;
    const output: Output = { commands: ending.dueCommands(local.commands), reasons: local.reasons, wakeMs: 0 };
    const write = disk.nextWrite(leave.left);
    if (write) output.persist = write;
    resumeCheck.resumeIfFenced();
    if (
      (local.urgent || local.nowMs >= heartbeats.nextMs) && !resumeCheck.withholdsHeartbeats && !disk.holdsHeartbeat
    ) {
      // The first heartbeat waits until this server has persisted its detection time. Before that, it could confirm
      // nothing.
      if (disk.written.detectionMs >= timing.detectionMs || heartbeats.sequence > 0) {
        if (!this.#parts.leaseWaivers.keepsSilent && !this.#parts.hungDisk.keepsSilent) {
          output.heartbeat = this.#heartbeat();
        }
      }
      heartbeats.nextMs = local.nowMs + timing.intervalMs / (this.#isLeaseAtRisk() ? AT_RISK_HEARTBEAT_FACTOR : 1);
    }
    local.urgent &&= disk.holdsHeartbeat;
    if (local.refused !== undefined) output.refused = local.refused;
    output.wakeMs = this.#wakeMs();
    starts.setNextStepDue(output.wakeMs);
    local.commands = [];
    local.reasons = [];
    local.refused = undefined;
    return output;
  }

  /**
   * Returns whether heartbeats should be sent faster, to catch the first moment in which packets pass again. That is so
   * if a group that this server runs or votes for is paused, or has an extended lease (`groupTiming`) that has missed a
   * confirmation but may still be saved.
   */
  #isLeaseAtRisk(): boolean {
    const { local: { nowMs, me, spec }, groups, leases, peers, voter } = this.#parts;
    const dueMs = 2 * spec.timing.intervalMs + ROUND_TRIP_MS;
    return groups.some((run) => {
      const { holder, released } = voter.voteRecord(run.name);
      if (run.paused || (holder !== null && peers.groupReport(holder, run.name)?.paused && peers.isReachable(holder))) {
        return true;
      }
      if (holder === null || released || run.frozen || !(run.spec.endsAtOnce || run.spec.stopTimeMs)) return false;
      const { leaseMs, killsFirst } = run.timing;
      const agoMs = nowMs - (holder === me ? leases.untilMs(run.lease) - leaseMs : peers.confirmedMs(holder));
      return killsFirst && agoMs > dueMs && agoMs < leaseMs + dueMs;
    });
  }

  #wakeMs(): number {
    const { local: { nowMs, startedMs, spec }, disk, tieBreaker, witness, fencing, voter, leases, resumeCheck } =
      this.#parts;
    const heartbeatMs = disk.holdsHeartbeat ? disk.wakeMs : this.#state.heartbeats.nextMs;
    const times = [startedMs + spec.timing.detectionMs, witness.wakeMs()];
    times.push(fencing.wakeMs(), disk.wakeMs, this.#state.headStart.untilMs, this.#parts.restarts.wakeMs());
    for (const run of this.#parts.groups) {
      times.push(voter.opensAtMs(run.name), run.nextClaimMs, run.selfFencingDeadlineMs);
      if (spec.tieBreaker) times.push(tieBreaker.supportsAtMs(this.#parts.waits.waitMs(run.name)));
      if (run.lease) times.push(leases.recordImplicitVotes(run.lease));
    }
    const first = resumeCheck.withholdsHeartbeats ? resumeCheck.untilMs : heartbeatMs;
    return times.reduce((wakeMs, ms) => ms > nowMs && ms < wakeMs ? ms : wakeMs, first);
  }

  #heartbeat(): Heartbeat {
    const { local, heartbeats } = this.#state;
    this.#parts.tieBreaker.recordHeartbeatSent();
    local.sentMs = local.nowMs;
    return heartbeatOf(this.#parts, ++heartbeats.sequence);
  }
}
