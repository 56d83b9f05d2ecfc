/**
 * Starts, stops, kills and monitors Windows services through the service control manager.
 *
 * @module
 */
import { delay, remainingMs, until } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { manualStartCommand } from "../../base/windows_commands.ts";
import { confirmStart } from "../../base/stalls.ts";
import { advapi32 } from "../../win32/advapi32.ts";
import { fromWide, type Handle, wide } from "../../win32/library.ts";
import { readValue } from "../../win32/registry.ts";
import { Struct } from "../../win32/struct.ts";
import {
  ENUM_SERVICE_STATUSW,
  SC_ACTION,
  SERVICE_FAILURE_ACTIONSW,
  SERVICE_STATUS_PROCESS,
} from "../../win32/structures.ts";
import { errorText } from "../../win32/texts.ts";
import { ENGINE_CLIENTS, REMOTE_SHELLS } from "../engine_clients.ts";
import { healthByState, type SelfStarts, type ServiceHealth, type ServiceState } from "../machine_state.ts";
import type { StopOptions, StoppingService } from "../service_control.ts";
import { SERVICE_NAME } from "../service_manager.ts";
import { ERROR, windowsFault } from "./fault.ts";
import { killProcess, processParents, programOf } from "./processes.ts";
import { serviceProcesses } from "./service_processes.ts";

/** The key of all services in the registry. */
export const SERVICES_KEY = "SYSTEM\\CurrentControlSet\\Services";
/** The type of a service that has a process for itself. */
export const OWN_PROCESS = 0x10;
/** The start type of a service that starts at boot. */
export const AUTO_START = 2;
/** The action that starts a service again after a failure. */
export const RESTART = 1;
/** The action that runs a program, which may do the same: that of IIS does. */
const RUN_COMMAND = 3;
const NO_ACTION = 0;
/** The levels of `ChangeServiceConfig2W`. */
export const CONFIG = { description: 1, failureActions: 2, delayedStart: 3, preshutdown: 7 } as const;
/** The states of a service, from winsvc.h. */
export const STATE = { stopped: 1, starting: 2, stopping: 3, running: 4, paused: 7 } as const;

/**
 * Baton's state for each of those numbers. A paused service has a process but serves no clients, so it counts as
 * failed.
 */
const STATES: readonly ServiceState[] = [
  "missing",
  "stopped",
  "starting",
  "stopping",
  "running",
  "starting",
  "stopping",
  "failed",
];
/** Service access rights. Each includes `query`, the right to query the state. */
const SERVICE_ACCESS = { query: 0x4, start: 0x54, stop: 0x2c, change: 0x6, list: 0xc } as const;
const CONTROL = { stop: 1, continue: 3 } as const;
const [SC_MANAGER_CONNECT, DISABLED, NEVER_STARTED] = [1, 4, 1_077];
const [SERVICE_ACTIVE, SERVICE_STATE_ALL, SHARED_PROCESS] = [1, 3, 0x20];
const POLL_INTERVAL_MS = 25;
/** The interval between scans of a running service's processes. */
const PROCESS_SCAN_INTERVAL_MS = 5_000;
/** The longest wait for processes that outlive a stop, before they are killed. In milliseconds. */
const MAX_WAIT_BEFORE_KILL_MS = 10_000;
/** Programs that only ask another manager to run the service. */
const CLIENTS: ReadonlySet<string> = new Set(
  [...ENGINE_CLIENTS, ...REMOTE_SHELLS, "vboxmanage"].map((name) => `${name}.exe`),
);
/** The service manager gets this long to notice that a process has exited. */
const UNNOTICED_EXIT_MS = 1_000;

type Status = Struct<keyof typeof SERVICE_STATUS_PROCESS.fields>;

/** When the processes of each monitored service were last scanned. */
const lastScanMs = new Map<string, number>();

/** The services that their latest stop has got as far as asking. */
const askedToStop = new Set<string>();

/** When the main processes of services were last seen running. */
const seenAliveMs = new Map<number, number>();

/** Connections open one at a time. Under Wine, concurrent ones were seen to get handles that later calls reject. */
let connecting: Promise<unknown> = Promise.resolve();

/** Calls `work` with a handle to the service manager. */
export async function withManager<T>(rights: number, work: (manager: Handle) => Promise<T>): Promise<T> {
  const opening = connecting.then(() => advapi32().OpenSCManagerW(null, null, rights));
  connecting = opening.catch(() => {});
  const manager = await opening;
  if (manager === 0n) throw windowsFault("open the service manager", ERROR.denied);
  try {
    return await work(manager);
  } finally {
    await advapi32().CloseServiceHandle(manager);
  }
}

/** Calls `work` with a handle to a service. Returns undefined if the service does not exist. */
export function withService<T>(
  name: string,
  rights: number,
  signal: AbortSignal,
  work: (service: Handle) => Promise<T>,
): Promise<T | undefined> {
  const working = withManager(SC_MANAGER_CONNECT, async (manager) => {
    const service = await advapi32().OpenServiceW(manager, wide(name), rights);
    if (service === 0n) {
      if (await startType(name) === undefined) return undefined;
      throw windowsFault(`open the service ${name}`, ERROR.denied);
    }
    try {
      signal.throwIfAborted();
      return await work(service);
    } finally {
      await advapi32().CloseServiceHandle(service);
    }
  });
  return until(working, signal);
}

/** Returns the state of a service. */
export async function serviceState(name: string, signal: AbortSignal): Promise<ServiceState> {
  return STATES[await withService(name, SERVICE_ACCESS.query, signal, stateOf) ?? 0]!;
}

/** Returns the health of a service, and keeps track of its processes. */
export async function serviceHealth(name: string, signal: AbortSignal): Promise<ServiceHealth> {
  const status = await withService(name, SERVICE_ACCESS.query, signal, statusOf);
  const state = STATES[status?.number("dwCurrentState") ?? 0]!;
  if (state === "running" && performance.now() - (lastScanMs.get(name) ?? -Infinity) >= PROCESS_SCAN_INTERVAL_MS) {
    lastScanMs.set(name, performance.now());
    await processesOf(name, signal);
  }
  return { ...healthByState(name, state), ...state === "running" && { run: String(status!.number("dwProcessId")) } };
}

/**
 * Starts a service and waits until it runs. Its recovery actions are removed first: a stop does not cancel a restart
 * that Windows has queued after a crash, and by then another server may have the group. The agent's own service keeps
 * them.
 */
export async function startService(name: string, signal: AbortSignal): Promise<void> {
  askedToStop.delete(name);
  // If Windows refuses, the start continues, and the preflight check keeps warning about the recovery actions.
  if (name !== SERVICE_NAME) await removeRecovery(name, signal).catch(() => signal.throwIfAborted());
  const status = await withService(name, SERVICE_ACCESS.start, signal, async (service) => {
    const before = await settled(service, signal);
    confirmStart(signal);
    if (before === STATE.stopped) await advapi32().StartServiceW(service, 0, null);
    if (before === STATE.paused) await control(service, CONTROL.continue);
    await settled(service, signal);
    return await statusOf(service);
  });
  if (status?.number("dwCurrentState") === STATE.running) return void await processesOf(name, signal);
  if (status === undefined) {
    throw new Fault(FAULT_CODES.requestFailed, `there is no service ${name} on this server`, {
      symptom: "not-on-server",
      remedy: "install the service or correct its name",
    });
  }
  const code = status.number("dwWin32ExitCode");
  const [why, remedy] = await until(startType(name), signal) === DISABLED
    ? [": it is disabled", manualStartCommand([name])]
    : [code === 0 || code === NEVER_STARTED ? "" : `: ${errorText(code)}`, "see the System event log"];
  throw new Fault(FAULT_CODES.internal, `the service ${name} did not start${why}`, {
    symptom: "command-failed",
    remedy,
  });
}

/** Stops a service and those that depend on it, and waits until they are stopped and their processes are gone. */
export async function stopService(
  name: string,
  signal: AbortSignal,
  { keepsLeftovers }: StopOptions = {},
): Promise<void> {
  const stopped = new Set([name]);
  const stop = (one: string) =>
    withService(one, SERVICE_ACCESS.stop, signal, async (service) => {
      stopped.add(one);
      askedToStop.delete(one);
      await processesOf(one, signal);
      for (;; await delay(POLL_INTERVAL_MS, signal)) {
        // Dependent services keep running after a crash of the service.
        for (const dependent of await dependentsOf(service, SERVICE_ACTIVE)) await stop(dependent);
        // A service that is still starting can't be asked yet.
        if (await stateOf(service) !== STATE.starting) askedToStop.add(one);
        if (await settled(service, signal) === STATE.stopped) return;
        askedToStop.add(one);
        await control(service, CONTROL.stop);
      }
    });
  await stop(name);
  const killAtMs = performance.now() + Math.min(MAX_WAIT_BEFORE_KILL_MS, (remainingMs(signal) ?? Infinity) / 2);
  for (const one of keepsLeftovers ? [] : stopped) {
    for (
      let pids;
      (pids = await until(serviceProcesses(one), signal)).length > 0;
      await delay(POLL_INTERVAL_MS, signal)
    ) {
      if (performance.now() >= killAtMs) pids.forEach(killProcess);
    }
  }
}

/**
 * Returns the state of a service's stop. A service that shares its process has none to measure or kill, and killing a
 * mere client, such as `docker run`, would make the stop succeed while its work goes on. A service with recovery
 * actions is left to {@linkcode killService}, which first keeps Windows from restarting it.
 */
export async function inspectStop(name: string, signal: AbortSignal): Promise<StoppingService> {
  const status = await withService(name, SERVICE_ACCESS.query, signal, statusOf);
  const pids = status && !isShared(status) ? await processesOf(name, signal) : [];
  const hasClient = pids.some((pid) => CLIENTS.has(programOf(pid)?.toLowerCase() ?? ""));
  // Until it is asked, the time goes to the stops of its dependents.
  const isComplete = askedToStop.has(name) && pids.length > 0 && !hasClient;
  const mayKill = isComplete && !(await until(failureActionsOf(name), signal)).some((type) => type !== NO_ACTION);
  // Windows sets no limit on a stop, so none is extended.
  const checkpoint = status?.number("dwCheckPoint") ?? 0;
  return { pids, isComplete, killable: mayKill ? pids : [], stopping: [], forbidsKill: false, checkpoint };
}

/** Returns when Windows starts a service by itself. A boot also starts what an automatic service depends on. */
export async function selfStarts(name: string, signal: AbortSignal): Promise<SelfStarts> {
  const all = [name, ...await dependentServices(name, signal)];
  const types = await until(Promise.all(all.map(startType)), signal);
  const by = all.filter((_, at) => types[at] === AUTO_START);
  return { atBoot: by.length > 0, afterFailure: await until(restartsItself(name), signal), by };
}

/** Returns the services that depend on a service, and are not disabled. */
export async function dependentServices(name: string, signal: AbortSignal): Promise<string[]> {
  const all =
    await withService(name, SERVICE_ACCESS.list, signal, (service) => dependentsOf(service, SERVICE_STATE_ALL)) ?? [];
  const types = await until(Promise.all(all.map(startType)), signal);
  return all.filter((_, at) => types[at] !== DISABLED);
}

/**
 * Kills the processes of a service and of those that depend on it. Services that share such a process (svchost.exe) die
 * with it. If Windows would restart one, while another server is already active, its recovery actions are removed
 * first. Throws after the kill if Windows refuses that.
 */
export async function killService(name: string, signal: AbortSignal): Promise<void> {
  const dependents = await withService(
    name,
    SERVICE_ACCESS.list,
    signal,
    (service) => dependentsOf(service, SERVICE_ACTIVE),
  );
  const results = await Promise.allSettled([name, ...dependents ?? []].map((one) => killOne(one, signal)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function killOne(name: string, signal: AbortSignal): Promise<void> {
  const status = await withService(name, SERVICE_ACCESS.query, signal, statusOf);
  let isReached = !status || status.number("dwCurrentState") === STATE.stopped;
  try {
    if (!isReached) await removeRecovery(name, signal);
  } finally {
    let pids = await processesOf(name, signal);
    const own = pids.length === 0 && status ? await until(processOf(status), signal) : undefined;
    // Also the children of a shared process: the workers of IIS are those of its svchost.exe.
    if (own !== undefined) pids = await until(serviceProcesses(name, own), signal);
    isReached ||= pids.length > 0;
    // A terminated process can't act, however long it takes to exit. It may just have started a child.
    const killed = new Set<number>();
    while (pids.length > 0) {
      for (const pid of pids) if (killProcess(pid)) killed.add(pid);
      if (!pids.every((pid) => killed.has(pid))) await delay(POLL_INTERVAL_MS, signal);
      pids = (await until(serviceProcesses(name), signal)).filter((pid) => !killed.has(pid));
    }
  }
  // Success counts as fencing. A driver has no process, and that of a starting service may not be known yet.
  if (!isReached) throw new Error(`the service ${name} is not stopped, and has no process that could be killed`);
}

/** Returns the processes of a service as `NAME (process PID)`; none for a service that shares its process. */
export async function namedProcesses(name: string, signal: AbortSignal): Promise<string[]> {
  return (await processesOf(name, signal)).map((pid) => `${programOf(pid) ?? "a program"} (process ${pid})`);
}

/** Returns the processes of a service. One that shares its process has none of its own. */
async function processesOf(name: string, signal: AbortSignal): Promise<number[]> {
  const status = await withService(name, SERVICE_ACCESS.query, signal, statusOf);
  const own = status && isSteady(status) && !isShared(status) ? status.number("dwProcessId") : undefined;
  return await until(serviceProcesses(name, own), signal);
}

/**
 * While a service starts or stops, its reported process id may be wrong, so it counts only for a child of the manager.
 */
async function processOf(status: Status): Promise<number | undefined> {
  const pid = status.number("dwProcessId");
  if (pid === 0 || status.number("dwCurrentState") === STATE.stopped) return undefined;
  if (isSteady(status)) return pid;
  const [, parent] = (await processParents()).find(([one]) => one === pid) ?? [];
  return parent !== undefined && programOf(parent)?.toLowerCase() === "services.exe" ? pid : undefined;
}

function isSteady(status: Status): boolean {
  return status.number("dwCurrentState") >= STATE.running;
}

function isShared(status: Status): boolean {
  return (status.number("dwServiceType") & SHARED_PROCESS) !== 0;
}

async function restartsItself(name: string): Promise<boolean> {
  return (await failureActionsOf(name)).some((type) => type === RESTART || type === RUN_COMMAND);
}

async function failureActionsOf(name: string): Promise<number[]> {
  const failures = await readValue(`${SERVICES_KEY}\\${name}`, "FailureActions");
  // The registry has SERVICE_FAILURE_ACTIONSW with pointers of four bytes, and the actions behind it.
  return [...failures?.subarray(20).filter((_, at) => at % SC_ACTION.size === 0) ?? []];
}

async function removeRecovery(name: string, signal: AbortSignal): Promise<void> {
  if (!await until(restartsItself(name), signal)) return;
  // Without a pointer, Windows would keep the actions.
  const none = new Struct(SERVICE_FAILURE_ACTIONSW).set({ cActions: 0, lpsaActions: new Struct(SC_ACTION).bytes });
  const remove = (service: Handle) => advapi32().ChangeServiceConfig2W(service, CONFIG.failureActions, none.bytes);
  if (await withService(name, SERVICE_ACCESS.change, signal, remove) === 0) {
    throw windowsFault(`remove the recovery actions of the service ${name}`, ERROR.denied);
  }
}

/** Waits until a service is not between two states. */
async function settled(service: Handle, signal: AbortSignal): Promise<number> {
  for (;; await delay(POLL_INTERVAL_MS, signal)) {
    const state = await stateOf(service);
    signal.throwIfAborted();
    if (state === STATE.stopped || state === STATE.running || state === STATE.paused) return state;
  }
}

async function stateOf(service: Handle): Promise<number> {
  return (await statusOf(service)).number("dwCurrentState");
}

async function statusOf(service: Handle): Promise<Status> {
  const status = new Struct(SERVICE_STATUS_PROCESS);
  if (await advapi32().QueryServiceStatusEx(service, 0, status.bytes, status.bytes.length, new Uint32Array(1))) {
    return hasDiedWhileStopping(status) ? status.set({ dwCurrentState: STATE.stopped }) : status;
  }
  throw new Fault(FAULT_CODES.internal, "the service manager does not respond", {
    symptom: "command-failed",
    uncertain: true,
  });
}

/**
 * Returns whether a pending stop can never finish, because the service's own process has exited. Windows notices that at
 * once, but Wine never does. Only a process ID from a steady state is trusted.
 */
function hasDiedWhileStopping(status: Status): boolean {
  const [pid, nowMs] = [status.number("dwProcessId"), performance.now()];
  const isStopping = status.number("dwCurrentState") === STATE.stopping && seenAliveMs.has(pid);
  if (isShared(status) || !(isSteady(status) || isStopping)) return false;
  if (programOf(pid) !== undefined) seenAliveMs.set(pid, nowMs);
  return isStopping && nowMs - seenAliveMs.get(pid)! >= UNNOTICED_EXIT_MS;
}

async function control(service: Handle, controlCode: number): Promise<void> {
  await advapi32().ControlService(service, controlCode, new Struct(SERVICE_STATUS_PROCESS).bytes);
}

/** Returns the direct and indirect dependents in that state, in the order in which they must stop. */
async function dependentsOf(service: Handle, state: number): Promise<string[]> {
  const [bytes, count] = [new Uint8Array(64_000), new Uint32Array(1)];
  await advapi32().EnumDependentServicesW(service, state, bytes, bytes.length, new Uint32Array(1), count);
  return Array.from({ length: count[0]! }, (_, index) => {
    const entry = new Struct(ENUM_SERVICE_STATUSW, bytes.subarray(index * ENUM_SERVICE_STATUSW.size));
    return fromWide(entry.dereference("lpServiceName"));
  });
}

async function startType(name: string): Promise<number | undefined> {
  return (await readValue(`${SERVICES_KEY}\\${name}`, "Start"))?.[0];
}
