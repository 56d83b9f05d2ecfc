/**
 * Manages all monitors of one server: starts and stops them with their targets, lets starts wait for them, and applies
 * their recovery steps to the groups. `monitor_run.ts` handles the results of a single monitor.
 *
 * @module
 */
import type { Decisions } from "../groups/decisions.ts";
import { keptBecause } from "./assessment.ts";
import type { Failover, RecoveryActions } from "./escalation.ts";
import type { EngineVerdict, Failure } from "../events.ts";
import type { FinalActions } from "./final_actions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { AgentShutdown } from "../groups/agent_shutdown.ts";
import type { LocalContext } from "../local_context.ts";
import type { ReplicasState } from "../replicas/replicas.ts";
import type { HeartbeatIncident } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import { isConclusive } from "./evidence.ts";
import { groupOf } from "./grace.ts";
import { IncidentReports, noIncident } from "./incident.ts";
import { advanceProbation, beginProbation } from "./probation.ts";
import { isUnproven, MonitorRun, type MonitorState } from "./monitor_run.ts";
import type { Why } from "../reasons/why.ts";
import { suspendedVia, suspensionIn } from "../protocol/standing.ts";
import type { FinalAction, MonitorSpec, RecoveryTarget } from "../spec.ts";
import type { StartThrottle } from "../groups/start_throttle.ts";

/** The monitors of one server. */
export class Monitors implements RecoveryActions {
  readonly monitors: readonly MonitorRun[];
  readonly #byName: ReadonlyMap<string, GroupRun>;
  /** Group -> its monitors whose recovery is adaptive. */
  readonly #adaptive: ReadonlyMap<string | undefined, readonly MonitorRun[]>;

  constructor(
    states: readonly MonitorState[],
    private readonly local: LocalContext,
    private readonly groups: readonly GroupRun[],
    private readonly decisions: Decisions,
    private readonly agentShutdown: AgentShutdown,
    private readonly finalActions: FinalActions,
    private readonly startThrottle: Pick<StartThrottle, "isLate">,
    private readonly peers: Peers,
    private readonly replicas: Pick<ReplicasState, "seen">,
  ) {
    this.#byName = new Map(groups.map((run) => [run.name, run]));
    // There is one state for each monitor, in the same order (`state.ts`).
    this.monitors = local.spec.monitors.map((spec, index) => new MonitorRun(spec, states[index]!, local, this));
    this.#adaptive = Map.groupBy(this.monitors.filter(({ spec }) => spec.adaptive), ({ spec }) => groupOf(spec));
  }

  /** Stops the monitors that the new configuration no longer has. */
  stopRemoved(specs: readonly MonitorSpec[]): void {
    for (const run of this.monitors) if (!specs.some(({ name }) => name === run.spec.name)) run.stop();
  }

  judge(monitor: string, verdict: EngineVerdict): void {
    const found = this.find(monitor);
    if (found?.spec.adaptive) this.#noteMirrorWait(found);
    found?.judge(verdict);
    // A start that waits for this monitor can then continue in the same step.
    if (!this.leaving()) this.#advanceStarts();
  }

  /** Takes the usual start time that an earlier agent has measured. */
  recallStartTime(monitor: string, tookMs: number): void {
    const run = this.find(monitor);
    if (run) run.state.startTookMs ??= tookMs;
  }

  /** Notes that a script of a monitor's recovery has ended. */
  scriptEnded(monitor: string, request: number, failure?: Failure): void {
    this.find(monitor)?.escalation.scriptEnded(request, failure);
  }

  /** Clears a group's recovery history, at an operator's request. */
  reset(group: string): void {
    for (const { spec: { recovery: { target } }, escalation, state } of this.monitors) {
      if (!this.#targets(target).some(({ name }) => name === group)) continue;
      escalation.reset();
      state.incident = noIncident();
      state.probation.groups = state.probation.groups.filter((name) => name !== group);
    }
  }

  suspended(monitor: string): boolean {
    const { standing } = this.local.durable;
    return standing?.suspend !== undefined && suspendedVia(standing, this.find(monitor)!.spec) !== undefined;
  }

  /** Forces a monitor to fail for an operator, or ends that (`clear`). Returns why the request is refused. */
  force(monitor: string, clear: boolean, by: string): Why | undefined {
    const run = this.find(monitor);
    const suspension = clear ? undefined : suspensionIn(this.local.durable.standing, monitor);
    if (suspension) return { kind: "monitor-suspended", monitor, by: suspension.by };
    if (run) return run.force(clear, by);
    return { kind: "no-monitor", monitor, monitors: this.monitors.map(({ spec }) => spec.name) };
  }

  /** Starts and stops monitors as their targets come and go. An agent that is shutting down starts none. */
  update(leaving: boolean): void {
    if (!leaving) this.#advanceStarts();
    for (const monitor of this.monitors) {
      if (!leaving || !monitor.shouldRun) monitor.startOrStop();
      const { grace } = monitor.state;
      if (grace && !this.#byName.get(grace.group)?.awaited) monitor.endGrace();
      if (monitor.spec.adaptive) this.#noteMirrorWait(monitor);
      if (monitor.spec.adaptive?.keepsService) this.#syncIncident(monitor);
      if (monitor.state.probation.groups.length > 0) this.#updateProbation(monitor);
    }
  }

  /** Returns a group's incidents (where its checks have failed, `incident.ts`), for the heartbeat. */
  incidents(run: GroupRun): HeartbeatIncident[] {
    return (this.#adaptive.get(run.name) ?? []).flatMap(({ spec, state }) => {
      const { name: monitor, incident: { failedOn }, hasAnswered, running, startTookMs } = state;
      const isUndecided = running && hasAnswered === null && isOnline(run);
      if (!spec.adaptive?.keepsService || (failedOn.length === 0 && !isUndecided)) return [];
      return [{ monitor, failedOn, ...(startTookMs === null ? {} : { startTookMs }) }];
    });
  }

  #syncIncident({ spec, state, escalation }: MonitorRun): void {
    const run = this.#groupOf(spec);
    // This server's own results take precedence over its peers' reports.
    if (!run || (run.active && state.hasAnswered !== null) || (state.running && !isUnproven(state))) return;
    const isNewAgent = state.hasAnswered === null && state.incident.failedOn.length === 0 &&
      (run.phase === "sweeping" || run.phase === "adopting" || isOnline(run));
    const report = this.#reports(run).read(spec, state.incident, isNewAgent);
    if (report === "over") {
      if (state.incident.failedOn.length === 0) return;
      state.incident = noIncident();
      return escalation.clear();
    }
    if (!report?.failedOn.length) return;
    state.incident.failedOn = report.failedOn.filter((server) => run.spec.servers.includes(server));
    state.startTookMs ??= report.startTookMs ?? null;
  }

  #reports({ name, spec }: GroupRun): IncidentReports {
    return new IncidentReports(this.peers, name, spec.servers);
  }

  /**
   * Notes the time if the group's mirror is holding back writes, which excuses failed checks. The mirror reports that
   * as `held`. But writes already stall seconds earlier, as soon as a connected replica (one in `together`) is
   * unreachable.
   */
  #noteMirrorWait({ spec, state }: MonitorRun): void {
    const replica = state.running ? this.replicas.seen.get(groupOf(spec) ?? "") : undefined;
    if (!replica) return;
    const { nowMs, spec: { timing: { intervalMs, detectionMs } } } = this.local;
    const isOverdue = (server: string): boolean =>
      this.peers.sinceLastHeartbeatMs(server) > 2 * intervalMs && this.peers.sinceLastHeartbeatMs(server) < detectionMs;
    if (replica.held !== undefined || replica.together.some(isOverdue)) state.mirrorWaitedMs = nowMs;
  }

  #updateProbation({ state }: MonitorRun): void {
    const { probation } = state;
    // Drop the groups whose errors an operator's request has cleared.
    probation.groups = probation.groups.filter((group) => this.#byName.get(group)?.errors);
    for (const group of advanceProbation(probation, state.running && !isUnproven(state), this.local.nowMs)) {
      this.#byName.get(group)?.retractError();
    }
  }

  /**
   * Begins and ends the waits of starts for monitors (`grace.ts`). A group's `awaited` describes such a wait, and
   * `awaited.told` is true once its monitors have been restarted for it.
   */
  #advanceStarts(): void {
    for (const run of this.groups) {
      // The end of one wait may begin the next.
      do this.#advanceStart(run); while (run.awaited?.told === false);
    }
  }

  #advanceStart(run: GroupRun): void {
    const { awaited } = run;
    if (!awaited) return;
    const monitors = this.monitors.filter(({ spec }) => awaited.monitors.includes(spec.name));
    if (!awaited.told) {
      // The wait of the whole group counts from the beginning of its start, because a service without a `check` has
      // been starting while the later resources came up.
      const beganMs = awaited.resource === null ? awaited.beganMs : this.local.nowMs;
      for (const monitor of monitors) monitor.restartAfterStart({ group: run.name, beganMs, isRestart: run.isRestart });
    }
    let failure: Failure | undefined;
    for (const monitor of monitors) {
      monitor.startOrStop();
      // While the service manager's start job still runs, its own timeout applies. That time counts as progress, so it
      // uses up no budget.
      const { grace } = monitor.state;
      if (grace && run.isUnfinished(awaited.resource)) grace.progressMs = this.local.nowMs;
      failure ??= monitor.expireGrace(this.startThrottle.isLate);
      // A recovery has ended the start.
      if (run.awaited !== awaited) return;
    }
    run.setAwaitedMonitors(
      monitors.filter(({ state }) => state.grace).map(({ spec }) => spec.name),
      failure,
      this.finalActions,
    );
  }

  hasStarted({ group, resource }: { group: string; resource: string }): boolean {
    const run = this.#byName.get(group);
    if (!run?.isResourceUp(resource)) return false;
    if (run.phase !== "activating") return isOnline(run) || run.mayServe;
    return run.awaited !== null || run.starting !== resource;
  }

  targetActive(target: RecoveryTarget): boolean {
    // Equivalent to using `#targets`, but builds no list, because each monitor calls this in each step.
    if (target.kind !== "group" && target.kind !== "resource") return this.groups.some(isOnline);
    const run = this.#byName.get(target.group);
    return run !== undefined && (isOnline(run) || run.mayServe) &&
      (target.kind === "group" || run.isResourceUp(target.resource));
  }

  targetPaused(target: RecoveryTarget): boolean {
    if (target.kind === "group" || target.kind === "resource") return this.#byName.get(target.group)?.paused ?? false;
    return this.groups.some(({ paused }) => paused) && !this.groups.some(isOnline);
  }

  frozen(target: RecoveryTarget): string | undefined {
    const groups = target.kind === "local-server" ? this.groups : this.#targets(target);
    return groups.find(({ frozen }) => frozen)?.name;
  }

  targetInTransition(target: RecoveryTarget): boolean {
    return this.#targets(target).some(({ phase }) =>
      phase === "activating" || phase === "deactivating" || phase === "emergency-stop" || phase === "claiming" ||
      phase === "resuming"
    );
  }

  otherRecoveringMonitor(monitor: string, target: RecoveryTarget): string | undefined {
    const server = target.kind === "local-server";
    const groups = this.#targets(target);
    return this.monitors.find(({ spec, escalation }) => {
      if (spec.name === monitor || !escalation.inFlight) return false;
      const theirs = spec.recovery.target;
      if (server || theirs.kind === "local-server") return server && theirs.kind === "local-server";
      return this.#targets(theirs).some((run) => groups.includes(run));
    })?.spec.name;
  }

  leaving(): boolean {
    return this.agentShutdown.leaving;
  }

  reactivate(target: RecoveryTarget, why: Why): void {
    const resource = target.kind === "resource" ? target.resource : undefined;
    for (const run of this.#targets(target)) run.reactivate(resource, why);
  }

  failOver(target: RecoveryTarget, why: Why, monitor: string): Failover[] {
    const { spec, state } = this.find(monitor)!;
    const policy = spec.recovery.failoverTarget ?? "stable";
    const by = { kind: "recovery", monitor, server: this.local.me } as const;
    return this.#targets(target).filter(isOnline).map((run) => {
      const failover = this.decisions.failOver(run, { why, by, policy, except: this.#futileServers(run, monitor) });
      if (failover.to === undefined) return failover;
      // Checks that share a password fail together, and one round of failovers is enough for all.
      for (const one of this.#adaptive.get(run.name) ?? []) {
        if (one.state.failures > 0 || one.state.grace?.failures) one.giveUp();
      }
      if (run.spec.failback === "auto" && spec.timing === "always") {
        beginProbation(state.probation, run.name, this.local.nowMs);
      }
      return failover;
    });
  }

  canFailOver(target: RecoveryTarget, monitor: string): boolean {
    return this.#targets(target).some((run) =>
      (isOnline(run) || run.awaited) && this.decisions.failoverTarget(run, "stable", this.#futileServers(run, monitor))
    );
  }

  #futileServers(run: GroupRun, monitor: string): readonly string[] {
    const { spec, state } = this.find(monitor)!;
    const futile = this.#reports(run).futileServers(spec, state.incident);
    // A service that is left running never moves to such a server. One that is certainly down loses nothing by
    // another try there, if no better server is left.
    return keptBecause(state) || this.decisions.failoverTarget(run, "stable", futile) ? futile : [];
  }

  isUnfit(monitor: MonitorSpec): boolean {
    const run = this.#groupOf(monitor);
    return this.monitors.some(({ spec, state }) =>
      state.status === "error" && spec !== monitor &&
      (run?.spec.healthy?.monitors.includes(spec.name) || (groupOf(spec) === run?.name && isConclusive(state)))
    );
  }

  hasFragileDependent({ group, resource }: { group: string; resource: string }): boolean {
    const run = this.#byName.get(group);
    const later = run?.spec.resources.slice(run.spec.resources.findIndex(({ name }) => name === resource) + 1) ?? [];
    return later.some(({ name, address, activateFailovers, activateStallAction }) =>
      !address && (run?.failureOf(name) || activateFailovers !== undefined || activateStallAction)
    );
  }

  #groupOf(monitor: MonitorSpec): GroupRun | undefined {
    return this.#byName.get(groupOf(monitor) ?? "");
  }

  finalAction(action: FinalAction, target: RecoveryTarget, why: Why, monitor: string): void {
    if (action !== "stop-group" && action !== "stop-resource") {
      this.finalActions.execute(action, "monitor", why, { monitor });
      return;
    }
    for (const run of this.#targets(target)) {
      if (run.phase !== "online") continue;
      const resource = target.kind === "resource" && action === "stop-resource" ? { resource: target.resource } : {};
      this.finalActions.execute(action, "monitor", why, { monitor, group: run.name, ...resource });
    }
  }

  find(monitor: string): MonitorRun | undefined {
    return this.monitors.find(({ spec }) => spec.name === monitor);
  }

  /** Returns the groups that a recovery target refers to. */
  #targets(target: RecoveryTarget): GroupRun[] {
    switch (target.kind) {
      case "local-server":
      case "all-groups":
        return [...this.groups];
      case "group":
      case "resource":
        return this.groups.filter(({ name }) => name === target.group);
    }
  }
}

function isOnline({ phase }: GroupRun): boolean {
  return phase === "online";
}
