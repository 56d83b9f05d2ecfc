/**
 * All monitors of one server, and the actions with which their recovery reaches the groups.
 *
 * @module
 */
import type { Decisions } from "../groups/decisions.ts";
import type { Failover, RecoveryHands } from "./escalation.ts";
import type { EngineVerdict, Failure } from "../events.ts";
import type { FinalActions } from "./final_actions.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Leave } from "../groups/leave.ts";
import type { Local } from "../local.ts";
import { MonitorRun, type MonitorState } from "./monitor_run.ts";
import type { Why } from "../reasons/why.ts";
import { silencerOf, suspensionIn } from "../protocol/standing.ts";
import type { FinalAction, MonitorSpec, RecoveryTarget } from "../spec.ts";
import type { Starts } from "../groups/starts.ts";

/** The monitors of one server. */
export class Monitors implements RecoveryHands {
  readonly monitors: readonly MonitorRun[];
  readonly #byName: ReadonlyMap<string, GroupRun>;

  constructor(
    states: readonly MonitorState[],
    private readonly local: Local,
    private readonly groups: readonly GroupRun[],
    private readonly decisions: Decisions,
    private readonly leave: Leave,
    private readonly finalActions: FinalActions,
    private readonly starts: Pick<Starts, "isLate">,
  ) {
    this.#byName = new Map(groups.map((run) => [run.name, run]));
    // There is one state for each monitor, in the same order (`state.ts`).
    this.monitors = local.spec.monitors.map((spec, index) => new MonitorRun(spec, states[index]!, local, this));
  }

  /** Stops the monitors that are missing in the new file. */
  end(specs: readonly MonitorSpec[]): void {
    for (const run of this.monitors) if (!specs.some(({ name }) => name === run.spec.name)) run.end();
  }

  judge(monitor: string, verdict: EngineVerdict): void {
    this.#find(monitor)?.judge(verdict);
    // What waits for the group can go on in this very step.
    if (!this.leaving()) this.#watchStarts();
  }

  /** Notes that a script of a monitor's recovery has ended. */
  ran(monitor: string, request: number, failure?: Failure): void {
    this.#find(monitor)?.escalation.ran(request, failure);
  }

  /** Forgets the recoveries of a group so far, because an operator asked for it. */
  reset(group: string): void {
    for (const { spec: { recovery: { target } }, escalation } of this.monitors) {
      if (this.#targets(target).some(({ name }) => name === group)) escalation.reset();
    }
  }

  suspended(monitor: string): boolean {
    const { standing } = this.local.durable;
    return standing?.suspend !== undefined && silencerOf(standing, this.#find(monitor)!.spec) !== undefined;
  }

  /** Makes a monitor fail for an operator, or ends that. Returns why it can't. */
  force(monitor: string, clear: boolean, by: string): Why | undefined {
    const run = this.#find(monitor);
    const suspension = clear ? undefined : suspensionIn(this.local.durable.standing, monitor);
    if (suspension) return { kind: "monitor-suspended", monitor, by: suspension.by };
    if (run) return run.force(clear, by);
    return { kind: "no-monitor", monitor, monitors: this.monitors.map(({ spec }) => spec.name) };
  }

  /** Starts and stops monitors as their targets come and go. A server that leaves starts none. */
  follow(leaving: boolean): void {
    if (!leaving) this.#watchStarts();
    for (const monitor of this.monitors) {
      if (!leaving || !monitor.wanted) monitor.follow();
      const { grace } = monitor.state;
      if (grace && !this.#byName.get(grace.group)?.awaited) monitor.endGrace();
    }
  }

  /** Begins and ends the waits of starts for monitors (`grace.ts`). */
  #watchStarts(): void {
    for (const run of this.groups) {
      // The end of one wait may begin the next.
      do this.#watchStart(run); while (run.awaited?.told === false);
    }
  }

  #watchStart(run: GroupRun): void {
    const { awaited } = run;
    if (!awaited) return;
    const monitors = this.monitors.filter(({ spec }) => awaited.monitors.includes(spec.name));
    if (!awaited.told) { for (const monitor of monitors) monitor.started(run.name); }
    let failure: Failure | undefined;
    for (const monitor of monitors) {
      monitor.follow();
      failure ??= monitor.watchGrace(this.starts.isLate);
      // A recovery has ended the start.
      if (run.awaited !== awaited) return;
    }
    run.awaits(monitors.filter(({ state }) => state.grace).map(({ spec }) => spec.name), failure, this.finalActions);
  }

  hasStarted({ group, resource }: { group: string; resource: string }): boolean {
    const run = this.#byName.get(group);
    if (!run?.carries(resource)) return false;
    if (run.phase !== "activating") return isOnline(run);
    return run.awaited !== null || run.spec.resources[run.raised - 1]?.name !== resource;
  }

  targetActive(target: RecoveryTarget): boolean {
    // This does the same as `#targets` without a list, because each monitor asks in each step.
    if (target.kind !== "group" && target.kind !== "resource") return this.groups.some(isOnline);
    const run = this.#byName.get(target.group);
    return run !== undefined && isOnline(run) && (target.kind === "group" || run.carries(target.resource));
  }

  targetPaused(target: RecoveryTarget): boolean {
    if (target.kind === "group" || target.kind === "resource") return this.#byName.get(target.group)?.paused ?? false;
    return this.groups.some(({ paused }) => paused) && !this.groups.some(isOnline);
  }

  frozen(target: RecoveryTarget): string | undefined {
    const groups = target.kind === "local-server" ? this.groups : this.#targets(target);
    return groups.find(({ frozen }) => frozen)?.name;
  }

  targetMoving(target: RecoveryTarget): boolean {
    return this.#targets(target).some(({ phase }) =>
      phase === "activating" || phase === "deactivating" || phase === "emergency-stop" || phase === "claiming" ||
      phase === "resuming"
    );
  }

  sharedWith(monitor: string, target: RecoveryTarget): string | undefined {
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
    return this.leave.leaving;
  }

  reactivate(target: RecoveryTarget, why: Why): void {
    const resource = target.kind === "resource" ? target.resource : undefined;
    for (const run of this.#targets(target)) run.reactivate(resource, why);
  }

  failOver(target: RecoveryTarget, why: Why, monitor: string): Failover[] {
    const policy = this.#find(monitor)?.spec.recovery.failoverTarget ?? "stable";
    const by = { kind: "recovery", monitor, server: this.local.me } as const;
    return this.#targets(target).filter(({ phase }) => phase === "online")
      .map((run) => this.decisions.failOver(run, { why, by, policy }));
  }

  canFailOver(target: RecoveryTarget): boolean {
    return this.#targets(target).some((run) => isOnline(run) && this.decisions.failoverTarget(run, "stable"));
  }

  finalAction(action: FinalAction, target: RecoveryTarget, why: Why, monitor: string): void {
    if (action !== "stop-group" && action !== "stop-resource") {
      this.finalActions.carryOut(action, "monitor", why, { monitor });
      return;
    }
    for (const run of this.#targets(target)) {
      if (run.phase !== "online") continue;
      const resource = target.kind === "resource" && action === "stop-resource" ? { resource: target.resource } : {};
      this.finalActions.carryOut(action, "monitor", why, { monitor, group: run.name, ...resource });
    }
  }

  #find(monitor: string): MonitorRun | undefined {
    return this.monitors.find(({ spec }) => spec.name === monitor);
  }

  /** Returns the groups here that the target means. */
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
