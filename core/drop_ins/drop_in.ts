/**
 * The agent's record of one drop-in, a plugin that the user supplies as a file and that runs in a separate host
 * process: its declaration, its files and its usage statistics.
 *
 * @module
 */
import { join } from "node:path";
import type { PluginContext, PluginKind } from "../plugin/contract.ts";
import type { PluginSettings } from "../plugin/settings.ts";
import type { HostSupervisor } from "./host_supervisor.ts";
import type { Declaration } from "./declaration.ts";
import type { CallFacts } from "./protocol.ts";

/** The parts of the context that only some calls have. */
type ContextExtras = Pick<CallFacts, "reason" | "epoch" | "lostServer" | "target" | "targetOptions" | "thorough"> & {
  everywhere?: ReadonlyMap<string, Record<string, unknown>>;
};

/** The latest misbehaviour of a drop-in, and how often it has misbehaved. */
export interface Misbehaviour {
  /** The wall clock time, ISO 8601. */
  time: string;
  reason: string;
  count: number;
}

/**
 * A drop-in (a user-supplied plugin) and its usage statistics.
 *
 * @api DropIn
 */
export interface DropInState {
  /** The type in cluster.yaml. */
  type: string;
  /**
   * One of resource, monitor, tie-breaker, witness or fence.
   *
   * @open
   */
  kind: PluginKind;
  /** The path of the drop-in's file. */
  file: string;
  /** The ID of the process that runs the drop-in. */
  pid: number | null;
  /** True when no other drop-in runs in this process. */
  alone: boolean;
  /** The memory used by the process, in MiB. */
  memoryMb: number | null;
  /** The CPU time that the process has used, in milliseconds. */
  cpuMs: number | null;
  /** The number of calls to the drop-in. */
  calls: number;
  /** How many calls failed. */
  failures: number;
  /** How long the latest call took, in milliseconds. */
  latestMs: number | null;
  /** How long the longest call took, in milliseconds. */
  longestMs: number | null;
  /**
   * Why the drop-in's process was last killed; null if it never was.
   *
   * @opaque
   */
  misdeed: Misbehaviour | null;
  /** Why the new version of the drop-in's file is not in use. */
  outdated: string | null;
}

/** The `origin` member of a drop-in's proxy: everything needed to deactivate its resources without the agent. */
export interface DropInOrigin {
  file: string;
  settings: PluginSettings;
  deactivateCommand: readonly [string, ...string[]];
  /** Returns {@linkcode DropIn.addedOptions}. */
  addedOptions(): Record<string, unknown>;
}

/** The agent's record of one loaded drop-in. */
export class DropIn {
  calls = 0;
  failures = 0;
  latestMs: number | null = null;
  longestMs: number | null = null;
  misdeed: Misbehaviour | null = null;
  outdated: string | null = null;
  /** The declaration with which the configuration was parsed. */
  declaration!: Declaration;
  /** The declaration of a newer version that has replaced it. A new configuration may use its options. */
  latest: Declaration | undefined;
  /** Options that were added by the version in use, with their defaults. */
  addedOptions: Record<string, unknown> = {};
  /** The drop-in's source files, and their fingerprint when they were loaded. */
  files: string[] = [];
  fingerprint = "";
  /** The fingerprint at the latest poll. It may belong to a rejected version, or to files that are still changing. */
  polledFingerprint = "";

  #directoryMade = false;

  constructor(
    readonly type: string,
    readonly kind: PluginKind,
    readonly file: string,
    readonly settings: PluginSettings,
    public supervisor: HostSupervisor,
  ) {}

  /**
   * True for monitors, which share a host process. Any other drop-in affects decisions about a group and has its own
   * host, so that no monitor can delay it.
   */
  get sharesHost(): boolean {
    return this.kind === "monitor";
  }

  /** The drop-in's data directory. */
  get directory(): string | undefined {
    const { stateDir } = this.settings;
    return stateDir === undefined ? undefined : join(stateDir, ...(this.sharesHost ? ["monitors"] : []), this.type);
  }

  /** Creates the data directory once. A failure is ignored: the drop-in gets an error when it writes there. */
  async makeDirectory(): Promise<void> {
    if (this.#directoryMade || this.directory === undefined) return;
    this.#directoryMade = true;
    await Deno.mkdir(this.directory, { recursive: true, mode: 0o700 }).catch(() => {});
  }

  /** Records the end of a call. */
  recordCall(startedMs: number, succeeded: boolean): void {
    this.calls += 1;
    if (!succeeded) this.failures += 1;
    this.latestMs = Math.round(performance.now() - startedMs);
    this.longestMs = Math.max(this.longestMs ?? 0, this.latestMs);
  }

  /** Records that the drop-in misbehaved. */
  recordMisbehaviour(reason: string): void {
    this.misdeed = { time: new Date().toISOString(), reason, count: (this.misdeed?.count ?? 0) + 1 };
  }

  /** Returns the parts of a context that are sent to the plugin. */
  facts(context: PluginContext): CallFacts {
    const { options, name, server, group, environment, servers, leaseRemainingMs } = context;
    const { everywhere, targetOptions, ...more } = context as unknown as ContextExtras;
    const leftMs = leaseRemainingMs?.();
    const facts: CallFacts = {
      options: { ...this.addedOptions, ...options },
      name,
      server,
      group,
      servers: servers && [...servers],
      // JSON has no infinite numbers.
      leaseLeftMs: leftMs === Infinity ? undefined : leftMs,
      environment: environment && { ...environment },
      folder: this.directory,
      reason: more.reason,
      epoch: more.epoch,
      lostServer: more.lostServer,
      target: more.target,
      targetOptions: targetOptions && { ...this.addedOptions, ...targetOptions },
      thorough: more.thorough,
      everywhere: everywhere && [...everywhere].map(([each, values]) => [each, { ...this.addedOptions, ...values }]),
    };
    // JSON drops undefined values.
    return facts;
  }
}

/** Returns a string that changes whenever one of the files changes. */
export async function fingerprintOf(files: readonly string[]): Promise<string> {
  const parts = await Promise.all(files.map(async (file) => {
    try {
      const { mtime, size } = await Deno.stat(file);
      return `${mtime?.getTime() ?? 0}/${size}`;
    } catch {
      return "missing";
    }
  }));
  return parts.join(" ");
}
