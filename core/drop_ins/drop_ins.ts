/**
 * Manages the drop-ins (user-supplied plugins) of one agent: assigns them to hosts, the child processes that run their
 * code, and isolates those that misbehave.
 *
 * Monitors with the same permissions share a host; every resource, tie-breaker and fence has its own. A host that
 * misbehaves is killed at once, with every process that it has started. The drop-in at fault then gets a host of its
 * own. If it is not known which one that is, the drop-ins whose code was running (or all of them, if none was) are
 * split between two hosts, repeatedly, until the culprit is alone.
 *
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { every } from "../base/callbacks.ts";
import { delay, until } from "../base/deadline.ts";
import { Fault } from "../base/fault.ts";
import { DEACTIVATE_COMMAND, DISTRIBUTION, ownCommand } from "../base/own_command.ts";
import type { JournalEvent } from "../cluster/reasons/journal_events.ts";
import type { Plugin, PluginContext, PluginKind, PluginLog } from "../plugin/contract.ts";
import { DEFAULT_SETTINGS, NOTHING_ALLOWED, type PluginSettings } from "../plugin/settings.ts";
import { importedFiles } from "../plugin/stripped_copy.ts";
import { incompatibility } from "./declaration.ts";
import { DropIn, type DropInOrigin, type DropInState, fingerprintOf } from "./drop_in.ts";
import type { HostPipeParts } from "./host_pipe.ts";
import { HostProcess } from "./host_process.ts";
import { HostSupervisor } from "./host_supervisor.ts";
import { ownProgram } from "../os/own_program.ts";
import { permissionKey, permissionsOf } from "./permissions.ts";
import { HOST_COMMAND, type LoadRequest } from "./protocol.ts";
import { proxyOf } from "./proxy.ts";
import { SpawnQueue } from "./spawn_queue.ts";
import { type Usage, usageOf } from "./usage.ts";

/** The dependencies of {@linkcode DropIns}. */
export interface DropInsParts {
  log: (name: string) => PluginLog;
  /** Receives the events for the journal. */
  report?: (journalEvent: JournalEvent) => void;
  /** The command line of a host. Default: this program. */
  command?: readonly [string, ...string[]];
  /** Throws if one of these files is not safe to run. Default: every file is trusted. */
  trust?: (type: string, files: readonly string[]) => Promise<void>;
  /** The time limit for loading a drop-in, in milliseconds. */
  loadMs?: number;
}

const LOAD_TIMEOUT_MS = 10_000;
/** The interval between checks for new versions of the files. */
const WATCH_INTERVAL_MS = 2_000;
const MEMORY_CHECK_INTERVAL_MS = 250;
/** The longest delay before restarting the host of a drop-in that affects decisions about a group. */
const URGENT_RESTART_DELAY_MS = 1_000;
/** The time that a replaced host gets to finish its calls. */
const RETIRE_TIMEOUT_MS = 60_000;
/** Resolved early: once an upgrade has replaced the executable, the system no longer reports a usable path. */
const DEACTIVATE_COMMAND_LINE = ownCommand([DEACTIVATE_COMMAND]);

/** The drop-ins of one agent. */
export class DropIns {
  /** Receives the events for the journal; may be set later. */
  report: (journalEvent: JournalEvent) => void;
  readonly #supervisors = new Set<HostSupervisor>();
  readonly #types = new Map<string, DropIn>();
  readonly #hosts = new Set<HostProcess>();
  readonly #usage = new Map<number, Usage>();
  readonly #stop = new AbortController();
  readonly #timers: ReturnType<typeof setInterval>[] = [];
  readonly #retiring = new Set<Promise<void>>();
  /** Queues for requests that start a program. They are separate so that monitors can't delay other drop-ins. */
  readonly #spawnQueues = { checks: new SpawnQueue(), decisions: new SpawnQueue() };
  readonly #reloader = new DropInReloader({
    dropIns: () => this.#types.values(),
    start: (supervisor) => this.#start(supervisor),
    request: (dropIn) => this.#loadRequest(dropIn),
    trust: (dropIn) => this.#trust(dropIn),
    loadTimeout: () => this.#loadTimeout(),
    retire: (host) => this.#retire(host),
    report: (journalEvent) => this.report(journalEvent),
    stop: this.#stop.signal,
  });
  #isCheckingMemory = false;
  #watching: Promise<void> = Promise.resolve();
  #measuring: Promise<void> = Promise.resolve();

  constructor(private readonly parts: DropInsParts) {
    this.report = parts.report ?? (() => {});
  }

  /** Loads a drop-in: a `DropInLoader`. */
  readonly load = async (type: string, kind: PluginKind, file: string, settings: PluginSettings): Promise<Plugin> => {
    await this.#trust({ type, file });
    const known = this.#types.get(type);
    if (known) return this.#proxy(known, kind);
    this.#startMemoryChecks();
    const dropIn = new DropIn(type, kind, file, settings, this.#supervisorFor(kind, file, settings));
    dropIn.supervisor.types.add(type);
    this.#types.set(type, dropIn);
    try {
      const host = await dropIn.supervisor.host();
      const { declaration, files } = await host.load(this.#loadRequest(dropIn), this.#loadTimeout());
      dropIn.declaration = declaration;
      dropIn.files = files;
      dropIn.fingerprint = dropIn.polledFingerprint = await fingerprintOf(files);
    } catch (error) {
      // A drop-in that hangs while it is loaded must not delay the others in its host.
      if (error instanceof Fault) dropIn.supervisor.running?.fail(error.message, type);
      dropIn.supervisor.types.delete(type);
      this.#types.delete(type);
      throw error;
    }
    return this.#proxy(dropIn, kind);
  };

  /** Loads a drop-in of any kind to inspect its declaration. The returned plugin can't be called. */
  async describe(type: string, file: string): Promise<Plugin> {
    this.#startMemoryChecks();
    const supervisor = new HostSupervisor(`describe ${file}`, (of) => this.#start(of));
    const settings = { ...DEFAULT_SETTINGS, allow: NOTHING_ALLOWED };
    const dropIn = new DropIn(type, "monitor", file, settings, supervisor);
    const host = await this.#startFor(dropIn, supervisor);
    try {
      const { declaration } = await host.load({ type, kind: "any", file, baseDir: dirname(file) }, this.#loadTimeout());
      const message = `the plugin "${type}" can't be called: it was loaded only to read its description and options`;
      return proxyOf(type, declaration, () => Promise.reject(new Error(message)));
    } finally {
      // Otherwise, inspecting a directory would leave as many processes as there are files.
      await host.close();
    }
  }

  /** Starts to watch the files for new versions. */
  watch(everyMs = WATCH_INTERVAL_MS): void {
    this.#timers.push(every("the check for changed drop-in files", everyMs, () => {
      this.#watching = this.#watching.then(() => this.#reloader.poll()).catch(() => {});
    }));
  }

  /** Loads new versions at once. For use after `baton apply`, which has written the files completely. */
  renew(): Promise<void> {
    return this.#watching = this.#watching.then(() => this.#reloader.poll(true)).catch(() => {});
  }

  /** Returns the state of every drop-in. */
  states(): DropInState[] {
    return [...this.#types.values()].map((dropIn) => {
      const { type, kind, file, calls, failures, latestMs, longestMs, misdeed, outdated, supervisor } = dropIn;
      const usage = supervisor.running ? this.#usage.get(supervisor.running.pid) : undefined;
      return {
        type,
        kind,
        file,
        pid: supervisor.running?.pid || null,
        alone: supervisor.types.size === 1,
        memoryMb: usage?.memoryMb ?? null,
        cpuMs: usage?.cpuMs ?? null,
        calls,
        failures,
        latestMs,
        longestMs,
        misdeed,
        outdated,
      };
    });
  }

  /** Shuts down all hosts. */
  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    for (const timer of this.#timers) clearInterval(timer);
    await Promise.all([...this.#supervisors].map((supervisor) => supervisor.close()));
    await Promise.all([this.#watching, this.#measuring, ...this.#retiring]);
    await Promise.all([...this.#hosts].map((host) => host.close()));
    await Promise.all([this.#spawnQueues.checks.idle(), this.#spawnQueues.decisions.idle()]);
  }

  /**
   * Throws if the drop-in, or a file that it imports, is not safe to run. This is checked before loading, because code
   * that has already run could hide the problem.
   */
  async #trust({ type, file }: Pick<DropIn, "type" | "file">): Promise<void> {
    await this.parts.trust?.(type, await importedFiles(file));
  }

  #proxy(dropIn: DropIn, kind: PluginKind): Plugin {
    const { type, latest: declaration = dropIn.declaration, file, settings } = dropIn;
    if (declaration.kind !== kind) throw new Error(`${file}: ${type} is a ${declaration.kind}, not a ${kind}`);
    const origin: DropInOrigin = {
      file,
      settings,
      deactivateCommand: DEACTIVATE_COMMAND_LINE,
      addedOptions: () => dropIn.addedOptions,
    };
    const proxy = proxyOf(type, declaration, (method, context, args) => this.#call(dropIn, method, context, args));
    return Object.assign(proxy, { origin });
  }

  async #call(dropIn: DropIn, method: string, context: PluginContext | undefined, args: unknown[]): Promise<unknown> {
    const signal = context?.signal ?? this.#loadTimeout();
    signal.throwIfAborted();
    const startedMs = performance.now();
    let succeeded = false;
    try {
      const { supervisor, type } = dropIn;
      // A caller that gives up earlier does not harm the host.
      const host = await until(supervisor.host(), signal);
      await until(host.loaded.get(type) ?? host.load(this.#loadRequest(dropIn), this.#loadTimeout()), signal);
      const facts = context && dropIn.facts(context);
      if (facts) await dropIn.makeDirectory();
      const value = await host.call({
        type,
        method,
        args,
        signal,
        ...(facts ? { facts } : {}),
        ...(context ? { context } : {}),
      });
      succeeded = true;
      supervisor.succeeded();
      return value;
    } finally {
      dropIn.recordCall(startedMs, succeeded);
    }
  }

  #loadRequest({ type, kind, file }: DropIn) {
    return { type, kind, file, baseDir: dirname(file) };
  }

  /** Returns a timeout signal for work that has no deadline of its own. */
  #loadTimeout(): AbortSignal {
    return AbortSignal.any([this.#stop.signal, AbortSignal.timeout(this.parts.loadMs ?? LOAD_TIMEOUT_MS)]);
  }

  #supervisorFor(kind: PluginKind, file: string, settings: PluginSettings): HostSupervisor {
    if (kind !== "monitor") return this.#newSupervisor(file, URGENT_RESTART_DELAY_MS);
    const key = permissionKey(settings, file, realPath(file));
    // The supervisors created by a split have unique keys, so they accept no new drop-ins.
    return [...this.#supervisors].find((supervisor) => supervisor.key === key) ?? this.#newSupervisor(key);
  }

  #newSupervisor(key: string, maxRestartDelayMs?: number, alone?: boolean): HostSupervisor {
    const supervisor = new HostSupervisor(key, (of) => this.#start(of), maxRestartDelayMs, alone);
    this.#supervisors.add(supervisor);
    return supervisor;
  }

  /** Starts a host for the supervisor's current drop-ins. */
  async #start(supervisor: HostSupervisor): Promise<HostProcess> {
    this.#stop.signal.throwIfAborted();
    const [type = ""] = supervisor.types;
    const first = this.#types.get(type);
    if (!first) {
      throw new Error("internal error: Baton tried to start a plugin process, but found no drop-in plugin to run");
    }
    return await this.#startFor(first, supervisor);
  }

  async #startFor(first: DropIn, supervisor: HostSupervisor): Promise<HostProcess> {
    const host: HostProcess = new HostProcess(
      await hostParts(first, first.sharesHost && !supervisor.alone, this.parts.command),
      {
        log: this.parts.log("plugins"),
        onFailure: (reason, type, suspects) => this.#onHostFailure(host, reason, type, suspects),
        shared: () => (this.#supervisorOf(host)?.types.size ?? 1) > 1,
        onOverrun: (type, reason) => this.#onCallOverrun(host, type, reason),
        spawnQueue: first.sharesHost ? this.#spawnQueues.checks : this.#spawnQueues.decisions,
      },
    );
    this.#hosts.add(host);
    void this.#forget(host);
    return host;
  }

  async #forget(host: HostProcess): Promise<void> {
    await host.ended;
    this.#hosts.delete(host);
    this.#usage.delete(host.pid);
  }

  #supervisorOf(host: HostProcess): HostSupervisor | undefined {
    return [...this.#supervisors].find(({ running }) => running === host);
  }

  /** Handles a host that has failed: isolates the culprit, or splits the suspects. */
  #onHostFailure(host: HostProcess, reason: string, type: string | undefined, suspects: string[]): void {
    const supervisor = this.#supervisorOf(host);
    // The host was already replaced, or never used.
    if (!supervisor) return;
    supervisor.drop(host);
    const known = type !== undefined && supervisor.types.has(type)
      ? [type]
      : suspects.filter((each) => supervisor.types.has(each));
    const blamed = known.length > 0 ? known : [...supervisor.types];
    const [only] = blamed;
    if (blamed.length === 1 && only !== undefined) return this.#isolate(only, supervisor, reason);
    const half = blamed.slice(0, Math.ceil(blamed.length / 2));
    this.report({ kind: "drop-ins-killed", count: supervisor.types.size, suspects: blamed, message: reason });
    const apart = this.#newSupervisor(`${supervisor.key} apart ${crypto.randomUUID()}`);
    for (const each of half) this.#move(each, supervisor, apart);
  }

  /** Handles a drop-in whose call does not return after an abort, while its host still works. */
  #onCallOverrun(host: HostProcess, type: string, reason: string): void {
    const supervisor = this.#supervisorOf(host);
    if (!supervisor || !supervisor.types.has(type)) return;
    supervisor.drop(host);
    if (supervisor.types.size === 1) host.kill(reason);
    else this.#retire(host);
    this.#isolate(type, supervisor, reason);
  }

  #isolate(type: string, supervisor: HostSupervisor, reason: string): void {
    const dropIn = this.#types.get(type);
    if (!dropIn) return;
    dropIn.recordMisbehaviour(reason);
    if (supervisor.types.size === 1) {
      supervisor.failed(reason);
      this.report({ kind: "drop-in-killed", dropIn: type, message: reason });
      return;
    }
    const alone = this.#newSupervisor(`${supervisor.key} alone ${crypto.randomUUID()}`, undefined, true);
    this.#move(type, supervisor, alone);
    alone.failed(reason);
    this.report({ kind: "drop-in-apart", dropIn: type, message: reason });
  }

  #move(type: string, from: HostSupervisor, to: HostSupervisor): void {
    from.types.delete(type);
    to.types.add(type);
    this.#types.get(type)!.supervisor = to;
  }

  /** Lets a host finish its calls, and then shuts it down. */
  #retire(host: HostProcess): void {
    const retiring: Promise<void> = this.#finish(host).finally(() => this.#retiring.delete(retiring));
    this.#retiring.add(retiring);
  }

  async #finish(host: HostProcess): Promise<void> {
    const untilMs = performance.now() + RETIRE_TIMEOUT_MS;
    try {
      while (host.pendingCalls > 0 && performance.now() < untilMs) await delay(50, this.#stop.signal);
    } catch {
      // The agent is stopping.
    }
    await host.close();
  }

  /** Starts the periodic check of the hosts' memory. */
  #startMemoryChecks(): void {
    if (this.#isCheckingMemory) return;
    this.#isCheckingMemory = true;
    this.#timers.push(every("the memory check of drop-ins", MEMORY_CHECK_INTERVAL_MS, () => {
      this.#measuring = this.#measuring.then(() => this.#checkMemory()).catch(() => {});
    }));
  }

  async #checkMemory(): Promise<void> {
    // All hosts, because those that load a new version, inspect a file or finish their last calls use memory too.
    for (const host of this.#hosts) {
      const usage = await usageOf(host.pid);
      if (!usage) continue;
      this.#usage.set(host.pid, usage);
      const { memoryMb } = host;
      if (usage.memoryMb > memoryMb) host.fail(`it used ${usage.memoryMb} MiB of memory; the limit is ${memoryMb} MiB`);
    }
  }
}

// Determines the command, the permissions and the directories of a host.

/** Added to the nice value of hosts that run monitors, so that the agent has priority. */
const MONITOR_NICE = 5;

/**
 * Returns the launch settings of a host for the given drop-in. `isShared` is true if other drop-ins with the same
 * permissions may join it.
 */
export async function hostParts(
  { settings: { allow, memoryMb }, directory: own, file, kind, sharesHost }: DropIn,
  isShared: boolean,
  command: readonly [string, ...string[]] = hostCommand(),
): Promise<Omit<HostPipeParts, "onMessage" | "broke" | "line">> {
  // Drop-ins that share a process can't be separated within it, so they share the parent directory.
  const directory = own !== undefined && isShared ? dirname(own) : own;
  const scratch = await Deno.makeTempDir({ prefix: "baton-host-" });
  return {
    command,
    permissions: permissionsOf(allow, [file, realPath(file)], directory, scratch),
    scratch,
    memoryMb,
    nice: sharesHost ? MONITOR_NICE : 0,
    guarded: kind === "resource",
  };
}

/** Returns the command that starts this program as a host. */
function hostCommand(): [string, ...string[]] {
  if (DISTRIBUTION !== "source") return ownCommand([HOST_COMMAND], ownProgram());
  const main = fileURLToPath(new URL("./main.ts", import.meta.url));
  return [
    ownProgram(),
    "run",
    "--quiet",
    "--no-lock",
    "--allow-all",
    "--no-prompt",
    // As in an executable: a drop-in consists of local files only, without packages from the network.
    "--no-npm",
    "--no-remote",
    "--unstable-worker-options",
    main,
  ];
}

/** Resolves symbolic links. Returns the path unchanged if that fails. */
export function realPath(file: string): string {
  try {
    return Deno.realPathSync(file);
  } catch {
    return file;
  }
}

// Watches the files of drop-ins. A changed file is loaded in a new host, which replaces the old one only when
// everything works.

/** The dependencies of {@linkcode DropInReloader}. */
export interface DropInReloaderParts {
  /** Returns all loaded drop-ins. */
  dropIns(): Iterable<DropIn>;
  /** Starts a host for the drop-ins of a supervisor. */
  start(supervisor: HostSupervisor): Promise<HostProcess>;
  /** Returns the request that loads a drop-in. */
  request(dropIn: DropIn): LoadRequest;
  /** Throws if the current version of the drop-in, or a file that it imports, is not safe to run. */
  trust(dropIn: DropIn): Promise<void>;
  /** Returns a signal with the time limit for loading. */
  loadTimeout(): AbortSignal;
  /** Lets a host finish its calls, and then shuts it down. */
  retire(host: HostProcess): void;
  /** Reports an event to the operator. */
  report(journalEvent: JournalEvent): void;
  /** Aborts when the agent stops. */
  stop: AbortSignal;
}

/** Detects changed drop-in files and reloads them. */
export class DropInReloader {
  constructor(private readonly parts: DropInReloaderParts) {}

  /** Checks the files for changes and reloads the changed drop-ins. `isComplete`: no file is still being written. */
  async poll(isComplete = false): Promise<void> {
    for (const dropIn of this.parts.dropIns()) {
      if (this.parts.stop.aborted) return;
      const fingerprint = await fingerprintOf(dropIn.files);
      const settled = isComplete || fingerprint === dropIn.polledFingerprint;
      dropIn.polledFingerprint = fingerprint;
      // A half-written file must not be loaded, so two consecutive polls must find the same fingerprint.
      if (!settled || fingerprint === dropIn.fingerprint) continue;
      dropIn.fingerprint = fingerprint;
      await this.#reload(dropIn);
    }
  }

  /** Loads the current file in a new host. The old host continues unless everything works. */
  async #reload(dropIn: DropIn): Promise<void> {
    const { start, request, trust, loadTimeout, retire, report, stop } = this.parts;
    const { supervisor, type } = dropIn;
    let host: HostProcess | undefined;
    try {
      await trust(dropIn);
      host = await start(supervisor);
      const { declaration, files } = await host.load(request(dropIn), loadTimeout());
      const why = incompatibility(dropIn.declaration, declaration);
      if (why !== undefined) throw new Error(`${why}; restart the agent to use the new version`);
      dropIn.files = files;
      dropIn.fingerprint = dropIn.polledFingerprint = await fingerprintOf(files);
      const isAdded = (name: string) => name in dropIn.addedOptions || !Object.hasOwn(dropIn.declaration.options, name);
      dropIn.addedOptions = Object.fromEntries(Object.entries(declaration.fallback).filter(([name]) => isAdded(name)));
      dropIn.latest = declaration;
      dropIn.outdated = null;
      // The drop-in may have moved to another supervisor meanwhile; its next host loads the new file anyway.
      const before = dropIn.supervisor === supervisor ? supervisor.replace(host) : host;
      if (before) retire(before);
      report({ kind: "drop-in-renewed", dropIn: type });
    } catch (error) {
      await host?.close();
      if (stop.aborted) return;
      dropIn.outdated = error instanceof Error ? error.message : String(error);
      report({ kind: "drop-in-outdated", dropIn: type, message: dropIn.outdated });
    }
  }
}
