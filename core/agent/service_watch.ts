/**
 * Follows the checks of the groups that are up here, and says whether each serves its clients. The status, the load
 * balancers, the other servers and the history all take it from here. It starts no recovery.
 *
 * A group does not serve while a check of its service is in error, or when all of them have got no answer for long. A
 * check that Baton can't carry out says nothing about the service: for long that is critical too, but a load balancer
 * is not told to drop the group. What AWS says, or does not say, is not about the service at all.
 *
 * Neither is a monitor that only reports, or one in spite of which the engine keeps the service up.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import type { EngineVerdict } from "../cluster/events.ts";
import type { GroupState } from "../cluster/groups/group_state.ts";
import { STATUS } from "../cluster/groups/phase.ts";
import { isUpOrStarting } from "../cluster/groups/status.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import { error, info, type Reason } from "../cluster/reasons.ts";
import type { MonitorState } from "../cluster/recovery/monitor_run.ts";
import type { View } from "../cluster/view.ts";
import type { ClusterConfig, MonitorConfig } from "../config/config.ts";
import { recovers } from "../config/recovery.ts";

/** "For long": at least so many checks in a row, over at least so many milliseconds. */
const LONG_CHECKS = 3;
const LONG_MS = 10_000;
/** A first check that takes longer than this has waited for the service, in milliseconds. */
const WAITED_MS = 500;
/** The types of monitors that look at the surroundings of a service. */
const SURROUNDINGS = /^(?:aws-.*|bgp|floating-ip|ip|mirror-disk)$/;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[?::1\]?)$/;
/** The symptoms of a check that has asked AWS in vain. */
const AWS_SILENT = /^(?:no-credentials|credentials-.*|throttled|metadata-silent|endpoint-silent|aws-failed)$/;

type Group = Pick<GroupState, "name" | "phase" | "epoch" | "awaited">;

/** The agent's side. Times are in milliseconds, on the clock of the engine. */
export interface ServiceWatchParts {
  config(): Pick<ClusterConfig, "groups" | "monitors">;
  state(): {
    groups: readonly Group[];
    monitors: readonly Pick<
      MonitorState,
      "name" | "running" | "status" | "forcedBy" | "code" | "message" | "kept" | "symptom"
    >[];
  };
  view(): Pick<View, "groups">;
  nowMs(): number;
  record(reasons: readonly Reason[]): void;
}

/** The results of one check of a service since its group began to start. */
interface Results {
  /** When the latest one that passed began; null if none has. */
  passedMs: number | null;
  /** When the present run of passes began; null if the latest one has not passed. */
  answersMs: number | null;
  /**
   * Those that have not passed since. `failedMs`: when the service had failed at the latest; null if none shows that it
   * has. `shown`: the latest one shows it.
   */
  missed: { count: number; sinceMs: number; failedMs: number | null; shown: boolean; long: boolean } | null;
}

/** A group that starts or is online here. */
interface Watched {
  group: string;
  results: Map<string, Results>;
  /** The monitors that have shown that it does not serve. The journal knows it. */
  failing: Set<string>;
}

/** The services of one agent. */
export class ServiceWatch {
  readonly #groups = new Map<string, Watched>();
  /** The monitor that has got into error in the present step. Its recovery may have reset it by the end of the step. */
  #erred: string | undefined;
  /** The resources that are down under groups that are online, as of the latest look; undefined if one is due. */
  #down: Trouble[] | undefined;
  /** False once a group has gone on without a resource. Until then no heartbeat needs the view. */
  #isWhole = true;

  constructor(private readonly parts: ServiceWatchParts) {}

  /** Reads a line of the journal. */
  readLine({ kind, monitor }: Reason): void {
    if (kind === "monitor-error") this.#erred = monitor;
    if (kind === "online-without" || kind === "left-out") this.#isWhole = false;
    this.#down = undefined;
  }

  /** Takes a verdict, and lets `judge` hand it to the engine. */
  verdict(name: string, verdict: EngineVerdict, judge: () => void): void {
    const { groups, monitors } = this.parts.config();
    const monitor = monitors.find((one) => one.name === name);
    const state = this.#group(monitor && serviceOf(monitor, groups));
    if (!monitor || !state || !isUp(state)) return judge();
    const { name: group, epoch } = state;
    const online = isOnline(state);
    const watched = this.#groups.get(group) ?? { group, results: new Map(), failing: new Set() };
    this.#groups.set(group, watched);
    const results = watched.results.get(name) ?? { passedMs: null, answersMs: null, missed: null };
    watched.results.set(name, results);
    const waited = typeof results.missed?.failedMs === "number" || (!online && (verdict.took?.ms ?? 0) > WAITED_MS);
    if (passes(verdict) && results.passedMs === null && waited && watched.failing.size === 0) {
      this.parts.record([info({ kind: "service-answers", group, epoch, monitor: name, agoMs: 0, again: false })]);
    }
    note(results, verdict, monitor, this.parts.nowMs());
    this.#erred = undefined;
    judge();
    if (online && this.#erred === name) this.#fails(watched, epoch, name);
  }

  /** Follows a step of the engine. */
  stepped(): void {
    for (const state of this.parts.state().groups) {
      const watched = this.#groups.get(state.name);
      if (watched === undefined) continue;
      if (!isUp(state)) this.#groups.delete(state.name);
      if (!isOnline(state)) continue;
      for (const [monitor, { missed }] of watched.results) {
        if (missed === null && watched.failing.size === 0) continue;
        const { status = "offline" } = this.#monitor(monitor) ?? {};
        // The end of a grace makes an error without a verdict.
        if (this.#isFailing(watched, monitor)) this.#fails(watched, state.epoch, monitor);
        else this.#answers(watched, state.epoch, monitor);
        // A monitor that was suspended begins anew.
        if (status === "offline" && !this.#monitor(monitor)?.running) watched.results.delete(monitor);
      }
    }
  }

  /**
   * Returns whether the monitor shows that its online group does not serve. It reads the present state of the engine,
   * because the heartbeat of a step leaves before `stepped` is called.
   */
  #isFailing({ group, results, failing }: Watched, monitor: string): boolean {
    const { status, forcedBy } = this.#monitor(monitor) ?? {};
    if ((status !== "error" && status !== "unknown") || this.#isKept(monitor)) return false;
    if (failing.has(monitor)) return true;
    const { shown, long } = results.get(monitor)?.missed ?? {};
    if (!shown || forcedBy) return false;
    return status === "error" || (long === true && this.#unchecked(group).includes(monitor));
  }

  #fails({ group, results, failing }: Watched, epoch: number, monitor: string): void {
    const { passedMs = null, missed } = results.get(monitor) ?? {};
    if (!missed?.shown || missed.failedMs === null || failing.has(monitor) || this.#monitor(monitor)?.forcedBy) return;
    if (this.#isKept(monitor) || failing.add(monitor).size > 1) return;
    const times = {
      failedAgoMs: this.#ago(missed.failedMs),
      passedAgoMs: passedMs === null ? null : this.#ago(passedMs),
    };
    this.parts.record([error({ kind: "service-fails", group, epoch, monitor, ...times })]);
  }

  #answers({ group, results, failing }: Watched, epoch: number, monitor: string): void {
    if (!failing.delete(monitor) || failing.size > 0) return;
    const agoMs = this.#ago(results.get(monitor)?.answersMs ?? this.parts.nowMs());
    const kept = this.#isKept(monitor) ? { kept: true } as const : {};
    this.parts.record([info({ kind: "service-answers", group, epoch, monitor, agoMs, again: true, ...kept })]);
  }

  /** A service that says itself that it is starting stays up, but does not serve. */
  #isKept(name: string): boolean {
    const { kept, symptom } = this.#monitor(name) ?? {};
    return Boolean(kept) && symptom !== "starting";
  }

  #ago(ms: number): number {
    return Math.round(this.parts.nowMs() - ms);
  }

  /** Returns what is wrong with the groups that are online here. It is asked for each heartbeat. */
  troubles(): Trouble[] {
    const ofMonitors = this.parts.state().monitors.flatMap(
      ({ name, status, forcedBy, code, message, kept }): Trouble[] => {
        if ((status !== "error" && status !== "unknown") || forcedBy) return [];
        const { target } = this.parts.config().monitors.find((one) => one.name === name)?.recovery ?? {};
        if (!target || !("group" in target) || this.#group(target.group)?.phase !== "online") return [];
        const { group } = target;
        const [watched, state] = [this.#groups.get(group), this.#group(group)!];
        const isFailing = watched && (isOnline(state) ? this.#isFailing(watched, name) : watched.failing.has(name));
        const unserved = isFailing ? true as const : undefined;
        if (status === "unknown" && !unserved && !this.#unchecked(group).includes(name)) return [];
        const kind = status === "error" ? "monitor-error" : "unchecked";
        return [{
          kind,
          group,
          name,
          message,
          ...defined({ code, unserved, kept: unserved ? undefined : kept ?? undefined }),
        }];
      },
    );
    return this.#isWhole ? ofMonitors : [...ofMonitors, ...this.#down ??= this.#resourcesDown()];
  }

  #resourcesDown(): Trouble[] {
    return this.parts.view().groups.filter(({ status }) => status === "online").flatMap(({ name: group, resources }) =>
      resources.filter(({ status }) => status !== "online").map(({ name, failure, optional }): Trouble => ({
        kind: "resource-down",
        group,
        name,
        ...(optional ? { optional } : { unserved: true }),
        ...defined({ code: failure?.code, message: failure?.message }),
      }))
    );
  }

  /**
   * Returns the checks of a group if none of them has passed for long; else none. That a process is there does not make
   * up for a check that the user has written.
   */
  #unchecked(group: string): string[] {
    const runs = this.parts.config().monitors.filter((one) =>
      this.#groups.get(group)?.results.has(one.name) && this.#monitor(one.name)?.status !== "offline"
    );
    const isLong = ({ name }: MonitorConfig) =>
      this.#groups.get(group)?.results.get(name)?.missed?.long === true && this.#monitor(name)?.status === "unknown";
    const written = runs.filter(({ companion }) => !companion);
    const checks = written.length > 0 ? written : runs;
    return checks.every(isLong) ? checks.map(({ name }) => name) : [];
  }

  #group(name: string | undefined) {
    return this.parts.state().groups.find((one) => one.name === name);
  }

  #monitor(name: string) {
    return this.parts.state().monitors.find((one) => one.name === name);
  }
}

/**
 * Returns the group whose service the monitor checks; undefined if it checks something else. One that runs on standbys
 * too must pass without the service, unless the group follows a service that chooses its server by itself: then the
 * monitor is under `healthy`, and asks a port of this machine.
 */
export function serviceOf(monitor: MonitorConfig, groups: ClusterConfig["groups"]): string | undefined {
  const { name, type, timing, recovery: { target } } = monitor;
  if (!("group" in target) || SURROUNDINGS.test(type)) return undefined;
  const places = groups.find((one) => one.name === target.group)?.healthy?.monitors.includes(name);
  if (timing === "active") return places || monitor.checks || recovers(monitor.recovery) ? target.group : undefined;
  return places && asksThisMachine(monitor) ? target.group : undefined;
}

function asksThisMachine({ type, options }: MonitorConfig): boolean {
  return (type === "http" || type === "tcp") &&
    [...options.values()].every(({ url, host }) => LOOPBACK.test(URL.parse(String(url))?.hostname ?? String(host)));
}

function isUp({ phase }: Group): boolean {
  return isUpOrStarting(STATUS[phase]);
}

function isOnline({ phase, awaited }: Group): boolean {
  return phase === "online" && awaited === null;
}

function passes({ status }: EngineVerdict): boolean {
  return status === "normal" || status === "warning";
}

/** Returns whether the verdict shows that the service has answered wrongly, or not at all. */
function shows({ status, timedOut, symptom }: EngineVerdict): boolean {
  return status === "error" || (status === "unknown" && (timedOut || symptom === "too-slow" || symptom === "silent"));
}

function note(results: Results, verdict: EngineVerdict, { retries }: MonitorConfig, nowMs: number): void {
  const startedMs = nowMs - (verdict.took?.ms ?? 0);
  if (passes(verdict)) {
    Object.assign(results, { passedMs: startedMs, answersMs: results.answersMs ?? nowMs, missed: null });
    return;
  }
  results.answersMs = null;
  if (verdict.status === "unknown" && AWS_SILENT.test(verdict.symptom ?? "")) return;
  const missed = results.missed ??= { count: 0, sinceMs: startedMs, failedMs: null, shown: false, long: false };
  missed.count += 1;
  missed.long = missed.count >= Math.max(LONG_CHECKS, retries + 1) && nowMs - missed.sinceMs >= LONG_MS;
  missed.shown = shows(verdict);
  if (missed.shown) missed.failedMs ??= startedMs;
}
