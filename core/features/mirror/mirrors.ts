/**
 * Manages the mirror disks of one agent: one runner for each mirrored group that this server may run. Also tears down
 * the mirrors that were removed from the configuration.
 *
 * @module
 */
import { join } from "node:path";
import type { Background } from "../../agent/background.ts";
import type { Contexts } from "../../agent/contexts.ts";
import { failureDetailsOf } from "../../agent/fault_text.ts";
import type { ReplicaOrder, Replicas } from "../../agent/groups/groups.ts";
import type { KeyRing } from "../../agent/keys/key_ring.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import type { Event } from "../../cluster/events.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { ClusterConfig, GroupConfig } from "../../config/config.ts";
import type { ExecResult } from "../../os/exec_result.ts";
import { REMOVAL_BATCH, REMOVAL_FILE } from "../../plugin/mirrored.ts";
import { mirroredIn, mirrorHome } from "./context.ts";
import { ReplicaRunner } from "./replica_runner.ts";
import { ResumeRequests } from "./resume_requests.ts";

/** The parts of the agent that the mirrors use. */
export interface MirrorsParts {
  config: Pick<ClusterConfig, "cluster" | "servers" | "stateDir" | "timing">;
  server: string;
  keys: Pick<KeyRing, "accepted">;
  contexts: Contexts;
  background: Pick<Background, "spawn">;
  handle(event: Event): void;
  record(reasons: readonly Reason[]): void;
  /** Aborts when the agent stops. */
  signal: AbortSignal;
}

/** All mirrors of one agent. */
export class Mirrors implements Replicas {
  readonly #runners = new Map<string, ReplicaRunner>();
  readonly #cleared = Promise.withResolvers<void>();
  #isClearingStarted = false;

  constructor(private readonly parts: MirrorsParts) {}

  /** Adds the mirror of a group, if it has one that this server takes part in. */
  add(group: GroupConfig): void {
    const { config, server, keys, contexts, handle, record } = this.parts;
    const resource = mirroredIn(group);
    if (resource === undefined || !group.servers.includes(server)) return;
    const home = mirrorHome(config, () => keys.accepted[0]!, group, resource);
    contexts.mirrors.set(resource.name, home);
    const runner = new ReplicaRunner({
      resource,
      resumeRequests: new ResumeRequests(home.folder),
      context: ({ name, options }, within) =>
        contexts.of({ name, options, group: group.name, servers: group.servers }, within),
      handle,
      cleared: this.#cleared.promise,
      reportFailure: (failure) =>
        record([warning({ kind: "mirror-failed", group: group.name, name: resource.name, failure })]),
    });
    this.#runners.set(group.name, runner);
  }

  /**
   * Runs the mirror of a group, if it has one, until the agent stops. The first call also tears down removed mirrors.
   */
  run(group: string): void {
    const { background, signal } = this.parts;
    if (!this.#isClearingStarted) background.spawn(this.#clear());
    this.#isClearingStarted = true;
    const runner = this.#runners.get(group);
    if (runner) background.spawn(runner.run(signal));
  }

  async #clear(): Promise<void> {
    const { config: { stateDir }, contexts, record, signal } = this.parts;
    await clearRemoved({
      directory: join(stateDir, "mirrors"),
      isConfigured: (name) => contexts.mirrors.has(name),
      exec: (command, within) => contexts.os.exec(command, { signal: within }),
      record,
      signal,
    });
    this.#cleared.resolve();
  }

  /** Switches to new options of a group. */
  change(group: GroupConfig): void {
    const resource = mirroredIn(group);
    if (resource === undefined) return;
    const { config, keys, contexts } = this.parts;
    contexts.mirrors.set(resource.name, mirrorHome(config, () => keys.accepted[0]!, group, resource));
    this.#runners.get(group.name)?.change(resource);
  }

  selfFenced(group: string): void {
    this.#runners.get(group)?.selfFenced();
  }

  /** Executes an order of the engine. */
  async execute(order: ReplicaOrder): Promise<void> {
    const runner = this.#runners.get(order.group);
    const { signal } = this.parts;
    if (order.do === "outdate") await runner?.outdate(signal);
    else await runner?.resumeWrites(order.held, signal);
  }
}

// The code below tears down the mirrors that an earlier configuration had on this server, and the current one does not.
// Each mirror has left a removal script in its directory, so nothing is touched that Baton's mirrors did not create.

const REMOVAL = Deno.build.os === "windows" ? REMOVAL_BATCH : REMOVAL_FILE;

/** The delay before a failed removal is retried. */
const RETRY_DELAY_MS = 15_000;
/** The timeout for one removal. */
const REMOVE_TIMEOUT_MS = 60_000;

/** The dependencies of {@linkcode clearRemoved}. */
export interface RemovedMirrors {
  /** The directory that has a subdirectory for each mirror. */
  directory: string;
  /** Returns whether the current configuration has a mirror of this name on this server. */
  isConfigured(name: string): boolean;
  exec(command: [string, ...string[]], signal: AbortSignal): Promise<ExecResult>;
  record(reasons: readonly Reason[]): void;
  signal: AbortSignal;
}

/**
 * Resolves when no removed mirror is left, or when the signal aborts. A mirror that is in use is retried until it is
 * free.
 */
export async function clearRemoved(parts: RemovedMirrors): Promise<void> {
  const { record, signal } = parts;
  const failures = new Map<string, string>();
  do {
    let left = false;
    for (const name of await removedMirrorNames(parts)) {
      try {
        await bounded(signal, REMOVE_TIMEOUT_MS, (within) => remove(name, parts, within));
        record([info({ kind: "mirror-removed", name })]);
      } catch (thrown) {
        if (signal.aborted) return;
        left = true;
        const failure = failureDetailsOf(thrown);
        if (failures.get(name) === failure.message) continue;
        failures.set(name, failure.message);
        record([warning({ kind: "mirror-not-removed", name, failure })]);
      }
    }
    if (!left) return;
  } while (await elapsed(RETRY_DELAY_MS, signal));
}

async function remove(name: string, { directory, exec }: RemovedMirrors, signal: AbortSignal): Promise<void> {
  const program = join(directory, name, REMOVAL);
  const { status, stderr } = await exec(REMOVAL === REMOVAL_BATCH ? [program] : ["/bin/sh", program], signal);
  if (status === 0) return;
  throw new Fault(
    FAULT_CODES.mirror,
    stderr.trim().slice(0, 300) || `the script that tears down the removed mirror disk exited with status ${status}`,
    {
      symptom: "command-failed",
      remedy: "stop whatever uses the mirror disk, or add the mirror disk to cluster.yaml again",
    },
  );
}

async function removedMirrorNames({ directory, isConfigured }: RemovedMirrors): Promise<string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(directory)) {
      if (isConfigured(name)) continue;
      const left = await Deno.stat(join(directory, name, REMOVAL)).catch(() => null);
      if (left?.isFile) names.push(name);
    }
  } catch {
    // This server has never had a mirror. If the directory can't be read, the check of the state directory reports
    // that.
  }
  return names.sort();
}
