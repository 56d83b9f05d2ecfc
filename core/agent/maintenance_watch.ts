/**
 * Keeps failed checks from the engine while an administrator restarts or upgrades a service, so that no recovery
 * interferes. A service is watched only between the end of Baton's start and the beginning of its stop, so any job in
 * that time is somebody else's.
 *
 * A failure is withheld while the work lasts, and afterwards until the monitor passes once. That also covers a check
 * that failed just before the job ended, and a restart that was too quick to be seen. One wait lasts at most
 * `maintenanceWait`, however many jobs follow each other. Then the failures count, and the recovery's stop cancels the
 * job. A crash ends the wait at once.
 *
 * Leases and self-fencing don't depend on verdicts, so nothing here can delay them.
 *
 * @module
 */
import { bounded, elapsed } from "../base/deadline.ts";
import { duration } from "../base/durations.ts";
import { FAULT_CODES } from "../base/fault.ts";
import type { EngineVerdict } from "../cluster/events.ts";
import type { GroupState } from "../cluster/groups/group_state.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import { info, type Reason, warning } from "../cluster/reasons.ts";
import type { MaintenanceOutcome } from "../cluster/reasons/service.ts";
import { isRefusal } from "../cluster/recovery/evidence.ts";
import type { MonitorState } from "../cluster/recovery/monitor_run.ts";
import type { ClusterConfig } from "../config/config.ts";
import { asksService, coveredBy } from "../config/coverage.ts";
import type { ServiceHealth } from "../os/machine_state.ts";
import type { ServiceControl } from "../os/service_control.ts";
import { traitsOf } from "../plugin/stop_plan.ts";
import type { Background } from "./background.ts";

/** The time for an answer of the service manager. It is generous, because a recovery would wait for the manager too. */
const ANSWER_MS = 15_000;
/** An answer is reused for this long. */
const REUSE_MS = 1_000;
/** A service whose monitors are slow or suspended is looked at this often. That also keeps its fence up to date. */
const POLL_MS = 5_000;
/** A service may be stopped for this long between two jobs: on Windows, a restart is a stop and a start. */
const GAP_MS = 2_000;
/** The start time of a service is derived from the uptime in whole seconds. */
const START_ERROR_MS = 1_000;
/** No restart explains these symptoms. */
const NEVER_WITHHELD: readonly (string | undefined)[] = ["role-wrong", "service-restarts"];

type Config = Pick<ClusterConfig, "groups" | "monitors">;
type Monitor = Pick<MonitorState, "name" | "running" | "status" | "symptom" | "kept" | "forcedBy" | "grace">;

/** The agent's side. */
export interface MaintenanceParts {
  server: string;
  os: Pick<ServiceControl, "serviceHealth">;
  background: Pick<Background, "spawn">;
  signal: AbortSignal;
  config(): Config;
  state(): { groups: readonly Pick<GroupState, "name" | "phase" | "epoch" | "raised">[]; monitors: readonly Monitor[] };
  /** Returns when the group came online under an earlier agent, on the clock of `performance.now()`, if that is known. */
  onlineSinceMs(group: string): number | undefined;
  record(reasons: readonly Reason[]): void;
}

/** A `service` resource of this server. */
interface Service {
  group: string;
  resource: string;
  /** Its position in the group. */
  index: number;
  unit: string;
  limitMs: number;
  monitors: readonly string[];
}

/** The services of one agent. */
export class MaintenanceWatch {
  #config: Config | undefined;
  #services: readonly Service[] = [];
  /** By the name of the resource. */
  readonly #running = new Map<string, RunningService>();
  /** The groups that this agent has started, rather than inherited or adopted. */
  readonly #startedHere = new Set<string>();
  /** For each monitor, the latest verdict that waits for the service manager. Later ones must not overtake it. */
  readonly #queued = new Map<string, Promise<unknown>>();

  constructor(private readonly parts: MaintenanceParts) {}

  /** Follows a step of the engine. */
  stepped(): void {
    const config = this.parts.config();
    if (config !== this.#config) [this.#config, this.#services] = [config, servicesOf(config, this.parts.server)];
    for (const service of this.#services) {
      const { phase, raised = 0, epoch = 0 } = this.parts.state().groups.find(({ name }) => name === service.group) ??
        {};
      if (phase === "activating") this.#startedHere.add(service.group);
      const started = phase === "online" ? raised : phase === "activating" || phase === "deactivating" ? raised - 1 : 0;
      const running = this.#running.get(service.resource);
      if (service.index >= started) {
        running?.end();
        this.#running.delete(service.resource);
      } else if (running) {
        running.follow(service, (name) => this.#monitor(name)?.running === true);
      } else {
        const fresh = new RunningService(service, epoch, !this.#startedHere.has(service.group), this.parts);
        this.#running.set(service.resource, fresh);
        void this.parts.background.spawn(fresh.poll());
      }
    }
  }

  /** Takes a verdict, and hands it to `judge` unless work on a service explains it. */
  verdict(name: string, verdict: EngineVerdict, judge: (verdict: EngineVerdict) => void): void {
    const services = [...this.#running.values()].filter(({ service }) => service.monitors.includes(name));
    const monitor = this.#monitor(name);
    if (services.length === 0 || !monitor || monitor.forcedBy !== null) return judge(verdict);
    const endedMs = performance.now();
    const startedMs = endedMs - (verdict.took?.ms ?? 0);
    const pass = (): void => {
      for (const service of services) service.passed(name, startedMs);
      judge(verdict);
    };
    const before = this.#queued.get(name);
    if (passes(verdict) && (!before || monitor.grace)) return pass();
    // A start has its own time limit.
    if (monitor.grace || NEVER_WITHHELD.includes(verdict.symptom)) return judge(verdict);
    const decide = async (): Promise<void> => {
      await before;
      // A monitor that keeps failing in the same way must not cost a process each time.
      const afterMs = monitor.status === verdict.status && monitor.symptom === verdict.symptom ? undefined : endedMs;
      if (!passes(verdict)) await Promise.all(services.map((service) => service.look(afterMs)));
      if (this.#queued.get(name) === queued) this.#queued.delete(name);
      const now = this.#monitor(name);
      // Baton has stopped or restarted something meanwhile, so the verdict is out of date.
      if (!now?.running || now.grace || services.some(({ signal }) => signal.aborted)) return;
      if (passes(verdict)) return pass();
      const answers = services.map((service) => service.failed(now, startedMs));
      if (answers.includes("withheld")) return;
      const overdue = services[answers.indexOf("overdue")]?.service;
      if (!overdue || verdict.status !== "warning") return judge(verdict);
      judge({
        ...verdict,
        status: "error",
        code: FAULT_CODES.service,
        symptom: "service-down",
        message: `${verdict.message} after ${duration(overdue.limitMs)}`,
      });
    };
    const queued: Promise<unknown> = this.parts.background.spawn(decide());
    this.#queued.set(name, queued);
  }

  /** Returns the waits, for the status of every server. */
  troubles(): Trouble[] {
    return [...this.#running.values()].flatMap((service) => service.trouble() ?? []);
  }

  #monitor(name: string): Monitor | undefined {
    return this.parts.state().monitors.find((one) => one.name === name);
  }
}

/** One service, from the end of Baton's start to the beginning of its stop or pause. */
class RunningService {
  readonly #ended = new AbortController();
  readonly signal: AbortSignal;
  #health: ServiceHealth | undefined;
  #looking: Promise<void> | undefined;
  /** When the latest look ended, and when the latest one began that bypassed all caches. */
  #lookedMs = -Infinity;
  #freshMs = -Infinity;
  /** When work on the service, or its end, was last seen. */
  #workedMs = -Infinity;
  /** When the latest check that passed began, by monitor. */
  readonly #passedMs = new Map<string, number>();
  /** `monitors`: those whose latest failure the work explains. */
  #wait: { sinceMs: number; monitors: Set<string>; isOverdue: boolean } | undefined;

  constructor(
    public service: Service,
    private readonly epoch: number,
    private readonly isInherited: boolean,
    private readonly parts: MaintenanceParts,
  ) {
    this.signal = AbortSignal.any([parts.signal, this.#ended.signal]);
  }

  async poll(): Promise<void> {
    // The first look leaves the processor to the rest of the start.
    for (let ms = REUSE_MS; await elapsed(ms, this.signal); ms = POLL_MS) await this.look();
  }

  /** Takes up a new configuration, and stops waiting for monitors that were suspended or removed. */
  follow(service: Service, isRunning: (monitor: string) => boolean): void {
    this.service = service;
    for (const name of this.#wait?.monitors ?? []) {
      if (!isRunning(name) || !service.monitors.includes(name)) this.#release(name, "dropped");
    }
  }

  end(): void {
    this.#ended.abort();
    for (const name of this.#wait?.monitors ?? []) this.#release(name, "dropped");
  }

  /** Asks the service manager. With `afterMs`, only a later answer is trusted to say that nobody is at work. */
  async look(afterMs?: number): Promise<void> {
    while (this.#looking) await this.#looking;
    const isRecent = performance.now() - this.#lookedMs < REUSE_MS;
    const fresh = afterMs !== undefined;
    if (fresh ? this.#freshMs >= afterMs || (isRecent && this.#health?.work !== undefined) : isRecent) return;
    if (this.signal.aborted) return;
    if (fresh) this.#freshMs = performance.now();
    const ask = async (within: AbortSignal) =>
      await this.parts.os.serviceHealth?.(this.service.unit, within, { fresh });
    // Without an answer the last one holds: a reload of systemd, as in an upgrade, can take long.
    await (this.#looking = bounded(this.signal, ANSWER_MS, ask).catch(() => undefined).then((health) => {
      const previousMs = this.#lookedMs;
      [this.#looking, this.#lookedMs] = [undefined, performance.now()];
      if (health) this.#note(health, previousMs);
    }));
  }

  #note(health: ServiceHealth, previousMs: number): void {
    // A tool such as needrestart restarts the agent together with the service, so no agent may have seen the job.
    if (!this.#health && this.isInherited && health.state === "running" && health.restarts === 0) {
      const { startedMs = -Infinity } = health;
      const isBatonsStart = startedMs <= (this.parts.onlineSinceMs(this.service.group) ?? -Infinity);
      this.#workedMs = isBatonsStart ? -Infinity : startedMs;
    }
    const before = this.#health ?? health;
    this.#health = health;
    const hasCrashed = health.restarts > before.restarts || health.state === "changing";
    const isNewRun = health.state === "running" && (before.work !== undefined || before.run !== health.run);
    if (health.work !== undefined) this.#workedMs = performance.now();
    else if (hasCrashed) this.#workedMs = -Infinity;
    else if (isNewRun && (before.state !== "changing" || before.work !== undefined)) {
      // A check may have passed between the start and this answer. After a suspension the start time is far too early.
      const { startedMs = -Infinity } = health;
      const isPlausible = startedMs > previousMs - REUSE_MS - 2 * START_ERROR_MS;
      const latestMs = isPlausible ? Math.max(this.#workedMs, startedMs + START_ERROR_MS) : Infinity;
      this.#workedMs = Math.min(performance.now(), latestMs);
    }
  }

  passed(monitor: string, startedMs: number): void {
    this.#passedMs.set(monitor, startedMs);
    this.#release(monitor, "back");
    // A restart must be noticed early, or it would excuse the next failure.
    if (!this.#looking) void this.parts.background.spawn(this.look());
  }

  /** Decides about a failed check that began at `startedMs`. */
  failed(monitor: Monitor, startedMs: number): "withheld" | "overdue" | "counts" {
    const nowMs = performance.now();
    const { group, resource, limitMs } = this.service;
    if (!this.#explains(monitor)) {
      this.#release(monitor.name, nowMs - (this.#wait?.sinceMs ?? nowMs) < limitMs ? "failed" : "timeout");
      return "counts";
    }
    if (!this.#wait) {
      this.#wait = { sinceMs: nowMs, monitors: new Set(), isOverdue: false };
      const passedMs = this.#passedMs.get(monitor.name);
      const passedAgoMs = passedMs === undefined ? null : Math.round(nowMs - passedMs);
      const facts = { work: this.#work(), limitMs, passedAgoMs, failedAgoMs: Math.round(nowMs - startedMs) };
      this.parts.record([info({ kind: "maintenance-wait", group, epoch: this.epoch, resource, ...facts })]);
    }
    this.#wait.monitors.add(monitor.name);
    if (nowMs - this.#wait.sinceMs < limitMs) return "withheld";
    this.#tellEnd("timeout");
    this.#wait.isOverdue = true;
    return "overdue";
  }

  trouble(): Trouble | undefined {
    if (!this.#wait || this.#wait.isOverdue) return undefined;
    return { kind: "maintenance", group: this.service.group, name: this.service.resource, message: this.#work() };
  }

  #explains({ name, status, kept }: Monitor): boolean {
    if (this.#health?.work !== undefined) return true;
    const agoMs = performance.now() - this.#workedMs;
    if (this.#health?.state !== "running") return this.#health?.detail === "stopped" && agoMs < GAP_MS;
    // A recovery that is under way keeps its pace, also if its own script has restarted the service.
    if (status === "error" && kept === null) return false;
    return agoMs < this.service.limitMs && (this.#passedMs.get(name) ?? -Infinity) < this.#workedMs;
  }

  #work(): string {
    const { work, state } = this.#health ?? {};
    const { unit } = this.service;
    return work ??
      (state === "running" ? `${unit} was restarted and has not passed its checks yet` : `${unit} was stopped`);
  }

  #release(monitor: string, outcome: MaintenanceOutcome): void {
    if (!this.#wait?.monitors.delete(monitor)) return;
    // A service that is down again fails all of its monitors.
    if (this.#wait.monitors.size > 0 && (outcome !== "failed" || this.#health?.state !== "down")) return;
    this.#tellEnd(outcome);
    this.#wait = undefined;
  }

  #tellEnd(outcome: MaintenanceOutcome): void {
    if (!this.#wait || this.#wait.isOverdue) return;
    const { service: { group, resource }, epoch } = this;
    const waitedMs = Math.round(performance.now() - this.#wait.sinceMs);
    const line = outcome === "back" || outcome === "dropped" ? info : warning;
    this.parts.record([line({ kind: "maintenance-over", group, epoch, resource, outcome, waitedMs })]);
  }
}

function servicesOf(config: Config, server: string): Service[] {
  return config.groups.flatMap(({ name: group, resources }) =>
    resources.flatMap((resource, index): Service[] => {
      const { occupies } = traitsOf(resource, server);
      if (occupies?.kind !== "service") return [];
      const limitMs = Number(resource.options.get(server)?.maintenanceWait ?? 0);
      const monitors = config.monitors
        .filter((one) => limitMs > 0 && asksService(one, config) && coveredBy(one, config).includes(resource))
        .map(({ name }) => name);
      return [{ group, resource: resource.name, index, unit: occupies.name, limitMs, monitors }];
    })
  );
}

/** A refused login shows that the service is back. The monitor `service` only warns while a unit starts or stops. */
function passes(verdict: EngineVerdict): boolean {
  const { status, symptom } = verdict;
  return status === "normal" || isRefusal(verdict) || (status === "warning" && symptom !== "service-down");
}
