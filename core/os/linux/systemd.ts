/**
 * Starts, stops and monitors systemd services. A service comprises the *family* of its unit: the unit, its parts and
 * triggers, and the units that stop with it (`unit_family.ts`). It counts as stopped only when none of
 * their processes is left: with `KillMode=process` or `none`, or in a login session, processes outlive their unit.
 * So do containers (`unit_containers.ts`).
 *
 * A *bar* is a flag file that keeps systemd from starting a unit (`unit_bar.ts`).
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import { delay, elapsed, remainingMs, until, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { withLogQuote } from "../../base/log_quote.ts";
import { endProcesses } from "../end_processes.ts";
import type { ServiceFence, StartPolicy } from "../fencing.ts";
import { commandFault, type CommandLine } from "../exec.ts";
import type { ExecResult } from "../exec_result.ts";
import { groupMarkOf } from "../marked_processes.ts";
import type { SelfStarts, ServiceHealth, ServiceState } from "../machine_state.ts";
import type { ListenerWatch, ServiceControl, StopOptions, StoppingService } from "../service_control.ts";
import type { ServiceManager } from "../service_manager.ts";
import * as commands from "./commands.ts";
import { parseServiceState } from "./ip_output.ts";
import { processesOf } from "./freezer.ts";
import { unitOf } from "./leave_cgroup.ts";
import {
  cachedUnitQuery,
  coreOf,
  dependentsOf,
  describeProcesses,
  familyFrom,
  healthOf,
  inStopOrder,
  isDown,
  isTrigger,
  isUnchanged,
  loadedNames,
  mainProcessOf,
  partsOf,
  type Unit,
  vitalUnits,
  workingUnits,
} from "./unit_family.ts";
import { ownsPort } from "./listeners.ts";
import { runningPackageManager } from "./package_manager.ts";
import { systemctl, systemctlOutput, unitQuery } from "./systemctl.ts";
import { liftPackageBars, missingDropIns, setPackageBars, withPackageBar, writeDropIns } from "./unit_bar.ts";
import { hadStopJob, lastLog } from "./unit_journal.ts";
import { keepKilling, killFenced, resumeUnits, send, UnitFence, type UnitFenceState } from "./unit_fence.ts";
import { extraCgroupsOf, predictedObstacle, processesOfUnits, targetsOf } from "./unit_reach.ts";
import { bootStarters, holdCommand, holdOf, SHUTDOWN } from "./unit_order.ts";
import { publishedState } from "./fence_file.ts";
import { parseServiceCommand, serviceCommand } from "./service_command.ts";
import { recordOf, setRecord } from "./container_records.ts";
import {
  ContainerSearch,
  despiteSilentEngine,
  detachment,
  endContainers,
  expectContainers,
  withContainers,
} from "./unit_containers.ts";
import {
  endAlone,
  overtakeDependents,
  RestartMemory,
  restoreUnits,
  stopBeforeRestart,
  stopWithDependents,
} from "./unit_dependents.ts";
import { killFamily } from "./unit_kill.ts";
import { liftStandbyBars, StandbyBars } from "./unit_standby.ts";
import { endedUnits, UnitStarts } from "./unit_starts.ts";
import { inspectStop } from "./unit_stopping.ts";
import { ExternalProcesses, stopAdopted } from "./unit_external.ts";
import { hasCrashed, isStarting, jobOf, lastingUnits, packageWorkOf, runOf, startedAtUptimeMs } from "./unit_work.ts";

/** The intervals for polling the kernel and for polling systemd. */
const [KERNEL_POLL_MS, SYSTEMD_POLL_MS] = [20, 200];
/** The longest wait for systemd to execute the program of a service that it already reports as started. */
const EXEC_TIMEOUT_MS = 2_000;
/** A start fails when systemd has had to restart the service this often. */
const MAX_START_RESTARTS = 2;
/** A healthy service is queried again after this time, even if the kernel shows no change. */
const HEALTHY_CACHE_MS = 30_000;
/** The steps around a start share one result from systemd for this long. */
const RECENT_CACHE_MS = 1_000;
/**
 * While a job runs, a result is reused for this multiple of the query's duration, up to a limit. On a slow machine, the
 * queries would otherwise take CPU time from the restart that they are watching.
 */
const DURING_JOB = { times: 10, mostMs: 5_000 };
/** Older log lines are not relevant to a failure. */
const LOG_MAX_AGE_MS = 60_000;
/** The interval between checks for a starting service's listener is this fraction of the wait so far, within bounds. */
const LISTENER_POLL = { share: 0.05, leastMs: 10, mostMs: 500 };
/** The timeout for finding out whether the end of a unit was a crash, in milliseconds. */
const CRASH_QUERY_MS = 5_000;
/** A stop that systemd refuses fails after this many attempts. */
const STOP_ATTEMPTS = 3;

/** The service manager of Linux. */
export class Systemd implements ServiceControl {
  /** The services that were healthy at the last query. */
  readonly #healthy = new Map<string, { health: ServiceHealth; vital: Unit[]; starts: number; untilMs: number }>();
  readonly #external = new ExternalProcesses((name) => this.#isManaged(name));
  readonly #starts = new UnitStarts();
  readonly #containers = new ContainerSearch();
  /** For each service, the units outside its family that decide which suppliers it has. */
  readonly #outsiders = new Map<string, readonly Unit[]>();
  /** The latest family of each service that is a resource. */
  readonly #families = new Map<string, readonly Unit[]>();
  readonly #standbyBars = new StandbyBars(this.#families);
  /**
   * The restart count of each service at its start: systemd does not reset it if the service was stopped between two
   * restarts.
   */
  readonly #restartsBefore = new Map<string, number>();
  /**
   * The family of a service just before or after its start, so that a failover need not wait for the same query twice.
   */
  readonly #recent = new Map<string, { family: Unit[]; untilMs: number }>();
  /**
   * The last result, if it showed a job or a failure. Even a `fresh` check reuses it, so a recovery need not query
   * twice.
   */
  readonly #unhealthy = new Map<string, { health: ServiceHealth; family: Unit[]; untilMs: number; isCrash?: true }>();
  /** The query in flight for each service. Its monitors all fail at the same time, and share the result. */
  readonly #queries = new Map<string, Promise<unknown>>();
  /**
   * For each unit, the latest invocation that a stop job is known to have ended. The journal may be too slow next time.
   */
  readonly #stoppedRuns = new Map<string, string>();
  readonly #memories = new Map<string, RestartMemory>();
  /** The latest change of a hold. Two at once would both try to create its unit. */
  #holding: Promise<unknown> = Promise.resolve();
  /** The fences by service and mark. */
  readonly #fences = new Map<string, Map<string, UnitFence>>();
  /** The units whose drop-ins a reload has not loaded. Another reload would not either. */
  readonly #unbarrable = new Set<string>();
  /** In a helper process: the service's own units. Any other unit might belong to another resource. */
  #ownUnits: readonly string[] | undefined;
  /** In a helper process: the fence that the agent has published. */
  adoptedFence: ServiceFence | undefined;

  /** Returns the manager for a process that stops one service without the agent. `fenceFile` is that of the service. */
  static withoutAgent(fenceFile?: string): Systemd {
    const [systemd, state] = [new Systemd(), publishedState<UnitFenceState>(fenceFile)];
    systemd.#ownUnits = state?.family ?? [];
    if (state?.service === undefined) return systemd;
    const fence = systemd.adoptedFence = UnitFence.adopt(state);
    systemd.#fences.set(state.service, new Map([["", fence]]));
    return systemd;
  }

  async prepareFence(service: string, signal: AbortSignal): Promise<void> {
    this.#manage(service);
    await this.#withDropIns(service, await this.#familyOf(service, signal), signal);
  }

  serviceFence(service: string, mark: string): ServiceFence {
    this.#manage(service);
    const fences = this.#fences.get(service) ?? new Map<string, UnitFence>();
    const fence = fences.get(mark) ?? new UnitFence(service, mark, {
      show: (names, signal) => unitQuery(signal)(names),
      stop: endAlone,
      restore: restoreUnits,
      family: async (signal) => {
        const family = await this.#withDropIns(service, await this.#recentFamily(service, signal), signal);
        // A service that an earlier agent has left paused must not be adopted as running.
        if (![...this.#fences.keys()].some((name) => this.#isFenced(name))) killFenced(family);
        this.#remember(service, family);
        return family;
      },
    });
    this.#fences.set(service, fences.set(mark, fence));
    return fence;
  }

  setStartPolicy(service: string, policy: StartPolicy | undefined): void {
    this.#manage(service);
    this.#standbyBars.set(service, policy);
  }

  async liftStartPolicy(service: string, isLifted: boolean, signal: AbortSignal): Promise<string[]> {
    return liftStandbyBars(await this.#familyOf(service, signal), isLifted);
  }

  async serviceState(service: string, signal: AbortSignal): Promise<ServiceState> {
    return parseServiceState(await systemctlOutput(commands.showService(service), signal));
  }

  async serviceHealth(service: string, signal: AbortSignal, { fresh } = { fresh: false }): Promise<ServiceHealth> {
    for (let inFlight; (inFlight = this.#queries.get(service));) await until(inFlight, signal);
    const query = this.#health(service, signal, fresh).finally(() => this.#queries.delete(service));
    this.#queries.set(service, query.catch(() => {}));
    return await query;
  }

  async #health(service: string, signal: AbortSignal, fresh: boolean): Promise<ServiceHealth> {
    const queriedMs = performance.now();
    const unhealthy = this.#unhealthy.get(service);
    const isReusable = fresh || unhealthy?.isCrash || unhealthy?.health.work !== undefined;
    if (unhealthy && isReusable && queriedMs < unhealthy.untilMs) return unhealthy.health;
    const known = fresh ? undefined : this.#healthy.get(service);
    const starts = await this.#starts.count((name) => this.#isManaged(name));
    const dependents = dependentsOf(this.#families.get(service) ?? []).filter(({ Id }) => Id.endsWith(".service"));
    if (
      known?.starts === starts && performance.now() < known.untilMs &&
      !(await Promise.all([...known.vital, ...dependents, ...this.#supplyOf(service)].map(isUnchanged))).includes(false)
    ) {
      await this.#external.recordListeners(targetsOf(known.vital), signal);
      this.#containers.advance(this.#families.get(service) ?? known.vital);
      return known.health;
    }
    this.#healthy.delete(service);
    const family = await this.#familyOf(service, signal);
    await this.#external.recordListeners(targetsOf(vitalUnits(family)), signal);
    // On a standby, a process that runs outside its unit is left alone.
    if (this.#fencesOf(service).some(({ isRunning }) => isRunning)) {
      // A failure must not hide the state of the service. The stop tries again.
      await this.#external.adopt(targetsOf(coreOf(family)), signal).catch(() => {});
    }
    await this.#updateFences(service, family, signal);
    this.#containers.advance(family);
    const health: ServiceHealth = { ...await healthWithContainers(family, signal), run: runOf(family) };
    const uptimeMs = startedAtUptimeMs(family);
    if (uptimeMs > 0) health.startedMs = performance.now() - Math.max(0, Deno.osUptime() * 1_000 - uptimeMs);
    const work = jobOf(family) ?? (health.state === "down" ? await this.#packageWork(family, signal) : undefined);
    if (work !== undefined) health.work = work;
    if (work !== undefined && isStarting(family)) health.isStarting = true;
    // The process of a package manager can outlive its work, and its process id can be reused.
    if ((await withPackageBar(family)).length > 0 && !await runningPackageManager()) {
      await liftPackageBars(family).catch(() => {});
    }
    if (health.restarts < (this.#restartsBefore.get(service) ?? 0)) this.#restartsBefore.delete(service);
    health.restarts -= this.#restartsBefore.get(service) ?? 0;
    this.#unhealthy.delete(service);
    if (work !== undefined || health.state === "down") {
      const reuseMs = work === undefined
        ? 0
        : Math.min(DURING_JOB.mostMs, DURING_JOB.times * (performance.now() - queriedMs));
      this.#unhealthy.set(service, { health, family, untilMs: performance.now() + Math.max(RECENT_CACHE_MS, reuseMs) });
    } else if (health.state !== "changing" && !health.detached) {
      this.#memoryOf(service).observe(family);
      this.#healthy.set(service, {
        health,
        vital: vitalUnits(family),
        starts,
        untilMs: performance.now() + HEALTHY_CACHE_MS,
      });
    }
    return health;
  }

  async *serviceCrashes(service: string, signal: AbortSignal): AsyncGenerator<void> {
    for await (const name of endedUnits(signal)) {
      if (!lastingUnits(this.#families.get(service) ?? []).some(({ Id }) => Id === name)) continue;
      if (await withDeadline(signal, CRASH_QUERY_MS, (within) => this.#isCrash(service, within)).catch(() => false)) {
        yield;
      }
    }
  }

  /** A graceful stop is left to the regular check: an administrator may be about to start the service again. */
  async #isCrash(service: string, signal: AbortSignal): Promise<boolean> {
    const { state, work } = await this.serviceHealth(service, signal);
    const unhealthy = this.#unhealthy.get(service);
    if (state !== "down" || work !== undefined || !unhealthy) return false;
    if (!await hasCrashed(unhealthy.family, { hadStopJob: (unit) => hadStopJob(unit, signal) })) return false;
    return unhealthy.isCrash = true;
  }

  serviceLog(unit: string, signal: AbortSignal): Promise<string> {
    return lastLog(unit, LOG_MAX_AGE_MS, signal);
  }

  async serviceMembers(service: string, signal: AbortSignal): Promise<string[]> {
    const family = await this.#familyDuringJob(service, signal) ?? await this.#recentFamily(service, signal);
    return await describeProcesses(await membersOf(coreOf(family)));
  }

  async knownServicePids(service: string): Promise<number[]> {
    const core = coreOf(this.#families.get(service) ?? []);
    return (await Promise.all(core.map(isUnchanged))).includes(false) ? [] : await membersOf(core);
  }

  async isServiceMasked(service: string): Promise<boolean> {
    const names = [service, `${service}.service`].filter((name) => !name.includes("/"));
    const paths = ["/etc", "/run"].flatMap((root) => names.map((name) => `${root}/systemd/system/${name}`));
    return (await Promise.all(paths.map((path) => Deno.readLink(path).catch(() => "")))).includes("/dev/null");
  }

  async relatedUnits(service: string, signal: AbortSignal): Promise<string[]> {
    return loadedNames((await this.#recentFamily(service, signal)).slice(1));
  }

  async runningDependents(service: string, signal: AbortSignal): Promise<string[]> {
    return loadedNames(dependentsOf(await this.#familyOf(service, signal)).filter((unit) => !isDown(unit)));
  }

  /** Returns why a service can't be paused, or probably can't be once it runs. */
  protected async predictObstacle(service: string, signal: AbortSignal): Promise<string | undefined> {
    const family = await this.#familyOf(service, signal);
    return family[0]?.LoadState === "loaded" ? await predictedObstacle(family) : undefined;
  }

  async selfStarts(service: string, signal: AbortSignal): Promise<SelfStarts> {
    const by = await bootStarters(coreOf(await this.#familyOf(service, signal)), unitQuery(signal));
    // A stop that is queued ends systemd's own restarts.
    return { atBoot: by.length > 0, afterFailure: false, by };
  }

  async holdAtShutdown(service: string, signal: AbortSignal): Promise<void> {
    const work = until(this.#holding, signal).then(() => this.#replaceHold(service, signal));
    this.#holding = Promise.allSettled([this.#holding, work]).then(() => {});
    await work;
  }

  async #replaceHold(service: string, signal: AbortSignal): Promise<void> {
    const agent = await unitOf();
    // A unit of a per-user manager can't be ordered against system units.
    if (agent === undefined || agent.startsWith("user@") || Deno.uid() !== 0) return;
    const show = unitQuery(signal);
    const [[own], [former]] = await Promise.all([show([agent]), show([holdOf(service)])]);
    if (own === undefined || isDown(own)) return;
    if (former?.LoadState === "loaded") await systemctlOutput(commands.stopUnits([former.Id], true), signal);
    // The hold would wait for a dependent's job, such as a backup, and the next start of the agent for the hold.
    const command = await holdCommand(service, partsOf(await this.#familyOf(service, signal)), agent, show);
    if (command !== undefined) await systemctlOutput(command, signal);
  }

  async startService(service: string, signal: AbortSignal, listening?: ListenerWatch): Promise<void> {
    this.#healthy.delete(service);
    signal.throwIfAborted();
    for (const fence of this.#fencesOf(service)) fence.reset();
    this.#memoryOf(service).hasSpared = false;
    const before = await this.#recentFamily(service, signal);
    this.#recent.delete(service);
    await expectContainers(coreOf(before));
    await this.#updateFences(service, before, signal, "starting");
    signal.throwIfAborted();
    if (this.#isFenced(service)) {
      throw new Error(
        `the start of the service ${service} was aborted by self-fencing (for example, after a loss of quorum)`,
      );
    }
    if (killFenced(before).length > 0) {
      await this.stopService(service, signal);
      return await this.startService(service, signal, listening);
    }
    // The previous stop also stopped the triggers, and the service may rely on a socket that is normally opened at
    // boot.
    const triggers = coreOf(before).filter((unit) =>
      isTrigger(unit) && isDown(unit) && unit.UnitFileState === "enabled" &&
      before.every((other) => !unit.Triggers.includes(other.Id) || isDown(other))
    );
    await liftPackageBars(before);
    const beganMs = performance.now();
    const command = commands.startUnits([...triggers.map(({ Id }) => Id), service]);
    const jobEnded = new AbortController();
    const job = systemctl(command, signal, async () => {
      const [unit] = await unitQuery(signal)([service]);
      return unit?.Job === "" && unit.InvocationID !== before[0]?.InvocationID;
    }).finally(() => jobEnded.abort());
    // If the search fails, the start only takes as long as its job.
    const search = listening && this.#followListener(service, before, listening, jobEnded.signal).then((crashed) => {
      if (crashed) throw startFault(service, crashed.Id, `${crashed.Id} has crashed (${crashed.Result})`, "");
    }, () => {});
    const [result] = await Promise.all([job, search, overtakeDependents(before, jobEnded.signal).catch(() => {})]);
    if (result.status !== 0) {
      const unit = before[0]?.Id ?? service;
      const log = await lastLog(unit, performance.now() - beganMs, signal);
      // Systemd's own reason matters where the unit did not run: a failed dependency, a mask, a canceled job.
      const [, reason] = /^Job for \S+ failed because (.*?)\./m.exec(result.stderr) ?? [];
      throw log && reason ? startFault(service, unit, reason, log) : commandFault(command, result);
    }
    let first: number | undefined;
    for (;; await delay(SYSTEMD_POLL_MS, signal)) {
      let family = await this.#familyOf(service, signal);
      const { state, unit = service, detail, restarts } = healthOf(family);
      first ??= restarts;
      this.#restartsBefore.set(service, restarts);
      if (state === "down" || restarts - first >= MAX_START_RESTARTS) {
        const log = await lastLog(unit, performance.now() - beganMs, signal);
        throw startFault(service, unit, `${unit} is ${detail}`, log);
      }
      if (state === "changing" || !await awaitExec(vitalUnits(family), signal)) continue;
      if (await this.#memoryOf(service).restore(signal)) family = await this.#familyOf(service, signal);
      await this.#updateFences(service, family, signal, "running");
      this.#containers.advance(family);
      // This service may need what was the supplier of another one.
      for (const other of this.#healthy.keys()) if (this.#supplyOf(other).length > 0) this.#healthy.delete(other);
      this.#remember(service, family);
      this.#unhealthy.delete(service);
      return;
    }
  }

  /**
   * Reports when a starting service listens. Returns a unit that crashes afterwards: systemd would let its
   * `ExecStartPost=` run to the end first, while clients already depend on it.
   */
  async #followListener(
    service: string,
    family: Unit[],
    watch: ListenerWatch,
    signal: AbortSignal,
  ): Promise<Unit | undefined> {
    const [units, beganMs] = [targetsOf(coreOf(family)), performance.now()];
    const { share, leastMs, mostMs } = LISTENER_POLL;
    const listens = () => ownsPort(units.flatMap(({ cgroup }) => processesOf(cgroup)), watch.port, signal);
    do await delay(Math.min(mostMs, Math.max(leastMs, share * (performance.now() - beganMs))), signal); while (
      !await listens()
    );
    const fences = this.#fencesOf(service);
    if (fences.length > 0 && fences.every(({ unpausable }) => unpausable === undefined)) watch.notify();
    while (await elapsed(mostMs, signal)) {
      if (await listens()) continue;
      const shown = await unitQuery(signal)(units.map(({ Id }) => Id));
      const crashed = shown.find(({ SubState, Result }) => SubState === "start-post" && Result !== "success");
      if (crashed) return crashed;
    }
  }

  async prepareRestart(service: string, signal: AbortSignal): Promise<void> {
    // The recovery from a crash must not wait for a query.
    if (this.#unhealthy.has(service) || dependentsOf(this.#families.get(service) ?? []).every(isDown)) return;
    const family = await this.#familyOf(service, signal);
    if (healthOf(family).state !== "running" || this.#isFenced(service)) return;
    this.#memoryOf(service).stopping(family, false, (name) => this.#isManaged(name, service));
    await stopBeforeRestart(family, signal);
  }

  async stopService(
    service: string,
    signal: AbortSignal,
    { keepsLeftovers = false, isRestart, killAfterMs }: StopOptions = {},
  ): Promise<void> {
    this.#healthy.delete(service);
    this.#unhealthy.delete(service);
    this.#recent.delete(service);
    await Promise.all(this.#fencesOf(service).map((fence) => fence.cancelRestore()));
    const [{ family, isShutdown }, manager] = await Promise.all([
      this.#familyToStop(service, signal),
      runningPackageManager(),
    ]);
    const memory = this.#memoryOf(service);
    const isRunning = healthOf(family).state === "running";
    if (!isRestart) this.#memories.delete(service);
    else if (!memory.hasSpared) memory.stopping(family, !isRunning, (name) => this.#isManaged(name, service));
    const spared = isRestart && !memory.hasSpared && !this.#isFenced(service) ? dependentsOf(family) : [];
    const cleaning = this.#fencesOf(service).flatMap((fence) => fence.cleaning);
    // A clean-up has its own time limit.
    const parts = family.filter(({ Id, isDependent }) => !isDependent || cleaning.includes(Id));
    const stopping = parts.filter((unit) => !unit.isLoose || !isDown(unit));
    if (!keepsLeftovers) await this.#external.adopt(targetsOf(coreOf(family)), signal);
    // A login session without a tag (`process_tags.ts`) is recognized only while its leader runs.
    const extras = extraCgroupsOf(targetsOf(stopping));
    const processes = (): Promise<number[]> =>
      processesOfUnits(stopping, [...extras, ...extraCgroupsOf(targetsOf(stopping))]);
    // The stop would resume a paused unit, and wait for stop commands that have nothing left to stop.
    using _killing = keepKilling(killFenced(family.filter(({ Id }) => !cleaning.includes(Id))));
    // A process that got SIGSTOP can't react to the stop command, and systemd continues it only after that has timed
    // out. This does not thaw a frozen cgroup.
    send(await processes().catch(() => []), "SIGCONT");
    // A full /run must not keep the service up.
    if (manager) await setPackageBars(coreOf(family), manager.pid).catch(() => {});
    const clients = await withContainers(parts);
    const isHung = killAfterMs !== undefined;
    const overtaken = isHung ? dependentsOf(family) : spared;
    // A unit that refuses a stop of its own needs that of the service to spread.
    const isAlone = isShutdown || (overtaken.some((unit) => !unit.isSupplier && !isDown(unit)) &&
      (spared.length > 0 ? stopping : family).every(({ RefuseManualStop }) => RefuseManualStop !== "yes"));
    const stopParts = async (): Promise<void> => {
      const names = loadedNames(inStopOrder(stopping));
      await despiteSilentEngine(keepsLeftovers ? [] : clients, signal, () => stopUnits(names, isAlone, signal));
      this.#healthy.delete(service);
      if (keepsLeftovers) return;
      await Promise.all(targetsOf(stopping).map((unit) => stopAdopted(unit, signal)));
      await Promise.all([endLeftovers(processes, signal), ...clients.map((unit) => endContainers(unit, signal))]);
    };
    const ending = family.filter((unit) => !unit.isDependent || !parts.includes(unit));
    if (spared.length > 0 && isRunning && !isHung) await stopBeforeRestart(family, signal);
    if (spared.length > 0) await stopParts();
    else await stopWithDependents(ending, stopParts, { isShutdown, keepsLeftovers }, signal, killAfterMs);
    if (keepsLeftovers) {
      for (const unit of family) if (!spared.includes(unit) && recordOf(unit.Id)) setRecord(unit.Id, undefined);
    }
    const rest = spared.length > 0 ? await this.#familyOf(service, signal) : undefined;
    memory.hasSpared = spared.length > 0;
    // Again, because the service may have been fenced during the stop.
    const fenced = killFenced(family);
    resumeUnits(fenced);
    await Promise.all(
      this.#fencesOf(service).map((fence) =>
        rest && !fence.isEngaged ? fence.update(rest, "starting") : fence.stopped()
      ),
    );
    // Refused starts count against the start limit.
    if (fenced.length > 0) await systemctl(commands.resetUnits(loadedNames(family)), signal);
  }

  async inspectStop(service: string, signal: AbortSignal): Promise<StoppingService> {
    const names = partsOf(this.#families.get(service) ?? []).map(({ Id }) => Id);
    return await inspectStop(await unitQuery(signal)(names.length > 0 ? names : [service]));
  }

  stopServiceCommand(service: string, { keepsLeftovers = false }: StopOptions = {}): CommandLine {
    return serviceCommand(keepsLeftovers ? "keep" : "stop", service);
  }

  killServiceCommand(service: string): CommandLine {
    return serviceCommand("kill", service);
  }

  /** Executes one of those two commands in this process. Returns undefined for any other command. */
  runServiceCommand(command: CommandLine, signal: AbortSignal): Promise<ExecResult> | undefined {
    const parsed = parseServiceCommand(command);
    if (parsed === undefined) return undefined;
    const { action, service } = parsed;
    const startedMs = performance.now();
    const work = action === "kill"
      ? this.#familyToStop(service, signal).then(({ family, isShutdown }) => killFamily(family, isShutdown, signal))
      : this.stopService(service, signal, { keepsLeftovers: action === "keep" });
    return work.then(() => "", (error: Error) => `${error.message}\n`).then((stderr) => {
      signal.throwIfAborted();
      const elapsedMs = performance.now() - startedMs;
      return { status: stderr === "" ? 0 : 1, stdout: "", stderr, truncated: false, elapsedMs };
    });
  }

  /** Also detects a shutdown, during which an ordinary stop would wait for the agent to exit (`unit_order.ts`). */
  async #familyToStop(service: string, signal: AbortSignal): Promise<{ family: Unit[]; isShutdown: boolean }> {
    const others = [holdOf(service), SHUTDOWN];
    const shown = await unitQuery(signal)([service, ...this.#relativesOf(service), ...others]);
    return {
      isShutdown: shown.some(({ Id, Job }) => others.includes(Id) && Job !== ""),
      family: await this.#familyFrom(service, shown.filter(({ Id }) => !others.includes(Id)), signal),
    };
  }

  #memoryOf(service: string): RestartMemory {
    if (!this.#memories.has(service)) this.#memories.set(service, new RestartMemory());
    return this.#memories.get(service)!;
  }

  #manage(service: string): void {
    if (!this.#families.has(service)) this.#families.set(service, []);
  }

  /** Returns whether a unit is in the core of a resource, other than that of `except`. */
  #isManaged(name: string, except?: string): boolean {
    if (this.#ownUnits) return !this.#ownUnits.includes(name);
    return this.#families.entries().some(([service, family]) =>
      service !== except &&
      (name === service || name === `${service}.service` ||
        family.some((unit) => unit.Id === name && !unit.isDependent && !unit.isLoose))
    );
  }

  async #familyOf(service: string, signal: AbortSignal): Promise<Unit[]> {
    return await this.#familyFrom(service, await unitQuery(signal)([service, ...this.#relativesOf(service)]), signal);
  }

  /** Returns the other units that the latest search read. Including them in the first query saves `systemctl` calls. */
  #relativesOf(service: string): string[] {
    return [...this.#families.get(service)?.slice(1) ?? [], ...this.#outsiders.get(service) ?? []].map(({ Id }) => Id);
  }

  /** Returns the units whose start or stop may change the suppliers of a service. */
  #supplyOf(service: string): Unit[] {
    const units = [
      ...this.#families.get(service)?.filter(({ isSupplier }) => isSupplier) ?? [],
      ...this.#outsiders.get(service) ?? [],
    ];
    return units.some(({ StopWhenUnneeded }) => StopWhenUnneeded === "yes") ? units : [];
  }

  /** Returns whether a unit belongs to another resource of the group of `service`. */
  #isSibling(name: string, service: string): boolean {
    return this.#families.entries().some(([other, family]) =>
      this.#areSiblings(other, service) && family.some(({ Id }) => Id === name)
    );
  }

  #areSiblings(one: string, other: string): boolean {
    const groupsOf = (service: string) => new Set(this.#fences.get(service)?.keys().map(groupMarkOf));
    return one !== other && !groupsOf(one).isDisjointFrom(groupsOf(other));
  }

  /** `shown` begins with the service's own unit. The others need not belong to its family any more. */
  async #familyFrom(service: string, shown: readonly Unit[], signal: AbortSignal): Promise<Unit[]> {
    const read = new Map<string, Unit>();
    const show = async (names: readonly string[]): Promise<Unit[]> => {
      const units = await cachedUnitQuery([...shown, ...read.values()], unitQuery(signal))(names);
      for (const unit of units) read.set(unit.Id, unit);
      return units;
    };
    const found = await familyFrom(
      shown.slice(0, 1),
      show,
      (name) => this.#isManaged(name, service),
      (name) => this.#isSibling(name, service),
    );
    const family = found.map((unit): Unit =>
      this.#external.hasListened(unit.Id) ? { ...unit, hasListened: true } : unit
    );
    if (this.#families.has(service)) {
      this.#families.set(service, family);
      for (const { Id } of family) read.delete(Id);
      this.#outsiders.set(service, [...read.values()]);
      this.#standbyBars.update();
    }
    return family;
  }

  #packageWork(family: readonly Unit[], signal: AbortSignal): Promise<string | undefined> {
    return packageWorkOf(family, {
      packageManager: runningPackageManager,
      hadStopJob: async (unit) => {
        if (this.#stoppedRuns.get(unit.Id) !== unit.InvocationID && !await hadStopJob(unit, signal)) return false;
        this.#stoppedRuns.set(unit.Id, unit.InvocationID);
        return true;
      },
    });
  }

  #fencesOf(service: string): UnitFence[] {
    return [...this.#fences.get(service)?.values() ?? []];
  }

  #isFenced(service: string): boolean {
    return this.#fencesOf(service).some(({ isEngaged }) => isEngaged);
  }

  async #updateFences(
    service: string,
    family: Unit[],
    signal: AbortSignal,
    stage?: "starting" | "running",
  ): Promise<void> {
    for (const fence of this.#fencesOf(service)) {
      await fence.update(await this.#withDropIns(service, family, signal), stage);
    }
  }

  /** Returns the cached family while a job that Baton did not request is running for it. */
  async #familyDuringJob(service: string, signal: AbortSignal): Promise<Unit[] | undefined> {
    await until(this.#queries.get(service) ?? Promise.resolve(), signal);
    const unhealthy = this.#unhealthy.get(service);
    return unhealthy?.health.work !== undefined && performance.now() < unhealthy.untilMs ? unhealthy.family : undefined;
  }

  #remember(service: string, family: Unit[]): void {
    this.#recent.set(service, { family, untilMs: performance.now() + RECENT_CACHE_MS });
  }

  async #recentFamily(service: string, signal: AbortSignal): Promise<Unit[]> {
    const recent = this.#recent.get(service);
    return recent && performance.now() < recent.untilMs ? recent.family : await this.#familyOf(service, signal);
  }

  /** Installs Baton's systemd drop-in files where it can, and returns the updated family. */
  async #withDropIns(service: string, family: Unit[], signal: AbortSignal): Promise<Unit[]> {
    const lacking = () =>
      targetsOf(family).filter((unit) => missingDropIns(unit).length > 0 && !this.#unbarrable.has(unit.Id));
    if (!await writeDropIns(lacking()).catch(() => false)) return family;
    // Systemd rereads the files of an inactive unit on each query, so a standby may need no reload.
    family = await this.#familyOf(service, signal);
    if (lacking().length === 0) return family;
    if ((await systemctl(commands.reloadUnits(), signal)).status !== 0) return family;
    family = await this.#familyOf(service, signal);
    for (const { Id } of lacking()) this.#unbarrable.add(Id);
    return family;
  }
}

/** Returns the processes of a family's core; none if a part that should have some has none. */
async function membersOf(core: readonly Unit[]): Promise<number[]> {
  const extras = extraCgroupsOf(targetsOf(core));
  for (const unit of workingUnits(core)) {
    if ((await processesOfUnits([unit], extras)).length > 0) continue;
    // A helper may have finished since the query.
    if (unit === core[0] || unit.RemainAfterExit === "yes" || await mainProcessOf(unit) !== "ended") return [];
  }
  return await processesOfUnits(core, extras);
}

/** Returns the health of a family, in which a unit counts as running while it is cut off from its container. */
async function healthWithContainers(family: readonly Unit[], signal: AbortSignal): Promise<ServiceHealth> {
  const lasting = lastingUnits(family);
  const details = await Promise.all(lasting.map((unit) => detachment(unit, signal)));
  const detached = lasting.filter((_, at) => details[at] !== undefined);
  const health = healthOf(family.map((unit) => detached.includes(unit) ? { ...unit, ActiveState: "active" } : unit));
  if (detached[0] === undefined || health.state !== "running") return health;
  const isKnown = detached.every(({ Id }) => recordOf(Id)?.own.length);
  return { ...health, unit: detached[0].Id, detail: details.find(Boolean)!, detached: isKnown ? "known" : "unknown" };
}

function startFault(service: string, unit: string, reason: string, log: string): Fault {
  const message = withLogQuote(`the service ${service} did not start: ${reason}`, log);
  return new Fault(FAULT_CODES.internal, message, {
    symptom: "command-failed",
    remedy: `see \`systemctl status ${unit}\``,
  });
}

/** Waits until the main processes run their programs. Returns false if one has exited instead. */
async function awaitExec(units: readonly Unit[], signal: AbortSignal): Promise<boolean> {
  for (const untilMs = performance.now() + EXEC_TIMEOUT_MS;; await delay(KERNEL_POLL_MS, signal)) {
    const states = await Promise.all(units.map(mainProcessOf));
    if (states.includes("ended")) return false;
    if (!states.includes("forked") || performance.now() > untilMs) return true;
  }
}

/** Stops units, and waits until systemd reports them down. With `isAlone`, no other unit is stopped or awaited. */
async function stopUnits(names: readonly string[], isAlone: boolean, signal: AbortSignal): Promise<void> {
  const show = unitQuery(signal);
  for (const step of isAlone || names.length === 0 ? names.map((name) => [name]) : [names]) {
    const command = commands.stopUnits(step, isAlone);
    // A stop replaces other pending jobs, but a later job replaces the stop, as each start of a dependent does.
    for (let failures = 0;;) {
      const result = await systemctl(command, signal);
      if (result.status === 0 || (await show(step)).every((unit) => isDown(unit) && unit.Job === "")) break;
      if (!/ canceled\.$/m.test(result.stderr) && ++failures === STOP_ATTEMPTS) throw commandFault(command, result);
    }
  }
}

/** Waits for the processes that a stop has left, and terminates them if they take too long. */
async function endLeftovers(list: () => Promise<number[]>, signal: AbortSignal): Promise<void> {
  const kill = async () => {
    for (let pids; (pids = await list()).length > 0; await delay(KERNEL_POLL_MS, signal)) send(pids, "SIGKILL");
  };
  await endProcesses({ list, terminate: (pids) => send(pids, "SIGTERM"), kill }, signal, remainingMs(signal));
}

// Notifies systemd that the agent is ready, and that its event loop is still running (sd_notify(3)).

/** Connects to systemd's notification socket. Returns undefined if systemd expects no notifications. */
export function joinSystemd(env: Readonly<Record<string, string>> = Deno.env.toObject()): ServiceManager | undefined {
  const { NOTIFY_SOCKET: path, WATCHDOG_USEC: limit } = env;
  if (!path || Deno.build.os !== "linux") return undefined;
  // An empty path makes the kernel choose an abstract name. Without any path, Deno 2.7 leaves a file that blocks the
  // next start.
  const socket = Deno.listenDatagram({ transport: "unixpacket", path: "" });
  let waiting = 0;
  const send = async (text: string) => {
    waiting++;
    // Errors are ignored: if systemd receives nothing, it kills the agent and logs why.
    await socket.send(new TextEncoder().encode(text), { transport: "unixpacket", path: path.replace(/^@/, "\0") })
      .catch(() => {});
    waiting--;
  };
  const timer = Number(limit) > 0
    ? every("the watchdog of systemd", Number(limit) / 4_000, () => void (waiting === 0 && send("WATCHDOG=1")))
    : undefined;
  return {
    ready: () => void send("READY=1"),
    ended() {
      clearInterval(timer);
      socket.close();
      return Promise.resolve();
    },
  };
}
