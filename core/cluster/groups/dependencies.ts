/**
 * Orders groups relative to each other: a group starts once others are online (`startAfter`), or stops once others are
 * down (`stopAfter`). Both waits time out. The group then starts anyway or gives up, or it stops anyway. These waits do
 * not affect which server may run a group, and a server that loses its lease waits for nothing.
 *
 * @module
 */
import type { OldConfigGuard } from "../reconfiguration/old_config_guard.ts";
import type { CandidateServers } from "./candidate_servers.ts";
import type { GroupRun } from "./group.ts";
import type { Intents } from "./intents.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import { error, info, warning } from "../reasons.ts";
import type { Requester, Why } from "../reasons/why.ts";
import { groupOf } from "../recovery/grace.ts";
import type { MonitorState } from "../recovery/monitor_run.ts";
import type { StartAfter, StopOccasion } from "../spec.ts";

/** Waits that are in progress or have timed out. */
export interface DependenciesState {
  /**
   * "group dependency" -> the value of `sinceMs` (see `startWait`) for which that start wait has timed out. So the
   * timeout is logged only once each time that placement chooses this server.
   */
  givenMs: Map<string, number>;
  /** When a group began to wait before it stops. */
  stopSinceMs: Map<string, number>;
  /** Groups whose wait to stop has timed out. */
  stopGiven: Set<string>;
}

/** Returns the state before the first wait. */
export function newDependencies(): DependenciesState {
  return { givenMs: new Map(), stopSinceMs: new Map(), stopGiven: new Set() };
}

/** The `startAfter` and `stopAfter` waits of one server. */
export class Dependencies {
  constructor(
    private readonly state: DependenciesState,
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly intents: Intents,
    private readonly candidateServers: CandidateServers,
    private readonly oldConfigGuard: OldConfigGuard,
    private readonly groups: readonly GroupRun[],
    private readonly monitors: readonly MonitorState[],
  ) {}

  /**
   * Returns what a group waits for before this server claims it; undefined if it waits for nothing. Placement has
   * chosen this server since `sinceMs`. If the wait times out with `onTimeout: abort`, this requests a stop of the
   * group.
   */
  startWait(run: GroupRun, sinceMs: number): Why | undefined {
    for (const after of run.spec.startAfter ?? []) {
      const wait = this.#unmetDependency(after);
      if (wait === undefined) continue;
      const withinMs = after.timeoutMs;
      if (this.local.nowMs - sinceMs < withinMs) return wait;
      const facts = { kind: "start-wait", group: run.name, wait, withinMs } as const;
      if (after.onTimeout === "abort") {
        this.local.log(error({ ...facts, starts: false }));
        const by: Requester = { kind: "start-wait", group: after.group, withinMs };
        this.intents.record(run.name, { run: false }, by);
        return { kind: "stopped", by };
      }
      const key = `${run.name} ${after.group}`;
      if (this.state.givenMs.get(key) !== sinceMs) {
        this.local.log(warning({ ...facts, starts: true }));
      }
      this.state.givenMs.set(key, sinceMs);
    }
    return undefined;
  }

  /**
   * Returns what would keep the group from stopping here or starting on any server now; undefined if nothing would. A
   * running group is not moved meanwhile.
   */
  whyMoveMustWait(run: GroupRun): Why | undefined {
    const missing = run.spec.startAfter?.filter(({ sameServer }) => !sameServer).map((after) =>
      this.#unmetDependency(after)
    );
    return this.oldConfigGuard.waitsFor(run.name) ?? missing?.find((why) => why !== undefined) ??
      this.whyUnstoppable(run);
  }

  /** Returns why a planned stop would fail halfway. A group that serves is better left running. */
  whyUnstoppable({ name: group }: GroupRun): Why | undefined {
    const monitor = this.monitors.find(({ running, symptom }, index) =>
      running && symptom === "unstoppable" && groupOf(this.local.spec.monitors[index]!) === group
    );
    return monitor && { kind: "unstoppable", group, monitor: monitor.name };
  }

  /**
   * Returns what a group waits for before it stops here; undefined if it waits for nothing, or the wait has timed out.
   * `occasion` says what is being stopped: this group, this server, or the whole cluster.
   */
  stopWait(run: GroupRun, occasion: StopOccasion): Why | undefined {
    const { stopAfter } = run.spec;
    // Groups that an operator stops together stop in the same order as when the whole cluster stops.
    const mustStopFirst = (group: string) =>
      stopAfter?.at[occasion] || (occasion === "group" && stopAfter?.at.cluster && !this.intents.of(group).run);
    const stillUp = stopAfter?.groups.filter((group) => mustStopFirst(group) && this.#isUp(group, occasion)) ?? [];
    if (!stopAfter || stillUp.length === 0) {
      this.state.stopSinceMs.delete(run.name);
      this.state.stopGiven.delete(run.name);
      return undefined;
    }
    const facts = { group: run.name, after: stillUp };
    const sinceMs = this.state.stopSinceMs.get(run.name);
    if (sinceMs === undefined) {
      this.state.stopSinceMs.set(run.name, this.local.nowMs);
      this.local.log(info({ kind: "stop-wait", ...facts }));
    } else if (this.local.nowMs - sinceMs >= stopAfter.timeoutMs) {
      if (!this.state.stopGiven.has(run.name)) {
        this.local.log(warning({ kind: "stop-wait-over", ...facts, withinMs: stopAfter.timeoutMs }));
      }
      this.state.stopGiven.add(run.name);
      return undefined;
    }
    return { kind: "stops-after", groups: stillUp };
  }

  /** Returns why this `startAfter` dependency still has to be waited for; undefined if it does not. */
  #unmetDependency({ group, sameServer }: StartAfter): Why | undefined {
    const run = this.groups.find(({ name }) => name === group);
    if (!run) return undefined;
    if (!sameServer) {
      return this.#statuses(group).includes("online") ? undefined : { kind: "starts-after", group, on: null };
    }
    // Don't wait for a group that will start on another server, or not at all.
    const isStartingHere = run.phase === "claiming" || run.phase === "activating" || run.awaited !== null ||
      (run.phase === "offline" && this.intents.of(group).run &&
        this.candidateServers.place(run).server === this.local.me &&
        !this.#isActiveElsewhere(group));
    return isStartingHere ? { kind: "starts-after", group, on: this.local.me } : undefined;
  }

  #isUp(group: string, occasion: StopOccasion): boolean {
    const isActiveHere = this.groups.find(({ name }) => name === group)?.active ?? false;
    return isActiveHere || (occasion !== "server" && this.#isActiveElsewhere(group));
  }

  /** Returns whether the group may be active on another server, fully or in part. */
  #isActiveElsewhere(group: string): boolean {
    return this.#statuses(group, false).some((status) => status !== "offline" && status !== "online-failure");
  }

  /** Returns the group's status on each server that is present. */
  #statuses(group: string, includeThisServer = true): string[] {
    const others = this.local.others.filter((server) => this.peers.isReachable(server) && !this.peers.left(server))
      .map((server) => this.peers.groupReport(server, group)?.status ?? "offline");
    // A frozen group keeps running while its agent is down.
    const frozenOn = this.local.pins.holder(group);
    const isAgentDown = frozenOn !== undefined && frozenOn !== this.local.me &&
      (!this.peers.isReachable(frozenOn) || this.peers.left(frozenOn));
    if (isAgentDown) others.push("online");
    const mine = this.groups.find(({ name }) => name === group)?.status;
    return includeThisServer && mine !== undefined ? [mine, ...others] : others;
  }
}
