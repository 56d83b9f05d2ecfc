/**
 * The mirrors of one agent: one for each group with mirrored data that this server may carry.
 *
 * @module
 */
import { join } from "node:path";
import type { Copies, CopyOrder } from "../../agent/groups/groups.ts";
import type { Event } from "../../cluster/events.ts";
import { type Reason, warning } from "../../cluster/reasons.ts";
import type { ClusterConfig, GroupConfig } from "../../config/config.ts";
import type { Background } from "../../agent/background.ts";
import type { Contexts } from "../../agent/contexts.ts";
import type { KeyRing } from "../../agent/keys/key_ring.ts";
import { CopyRunner } from "./copy_runner.ts";
import { removeFormer } from "./removed_mirrors.ts";
import { mirroredIn, mirrorHome } from "./context.ts";
import { Questions } from "./questions.ts";

/** The agent's side of its mirrors. */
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
export class Mirrors implements Copies {
  readonly #runners = new Map<string, CopyRunner>();
  readonly #cleared = Promise.withResolvers<void>();
  #clears = false;

  constructor(private readonly parts: MirrorsParts) {}

  /** Adds the mirror of a group, if it has one that this server takes part in. */
  add(group: GroupConfig): void {
    const { config, server, keys, contexts, handle, record } = this.parts;
    const resource = mirroredIn(group);
    if (resource === undefined || !group.servers.includes(server)) return;
    const home = mirrorHome(config, () => keys.accepted[0]!, group, resource);
    contexts.mirrors.set(resource.name, home);
    const runner = new CopyRunner({
      resource,
      questions: new Questions(home.folder),
      context: ({ name, options }, within) =>
        contexts.of({ name, options, group: group.name, servers: group.servers }, within),
      handle,
      cleared: this.#cleared.promise,
      reportFailure: (failure) =>
        record([warning({ kind: "mirror-failed", group: group.name, name: resource.name, failure })]),
    });
    this.#runners.set(group.name, runner);
  }

  /** Runs the mirror of a group, if it has one, until the agent stops. The first call removes former mirrors. */
  run(group: string): void {
    const { background, signal } = this.parts;
    if (!this.#clears) background.spawn(this.#clear());
    this.#clears = true;
    const runner = this.#runners.get(group);
    if (runner) background.spawn(runner.run(signal));
  }

  async #clear(): Promise<void> {
    const { config: { stateDir }, contexts, record, signal } = this.parts;
    await removeFormer({
      folder: join(stateDir, "mirrors"),
      isNamed: (name) => contexts.mirrors.has(name),
      exec: (command, within) => contexts.os.exec(command, { signal: within }),
      record,
      signal,
    });
    this.#cleared.resolve();
  }

  /** Goes on with other options of a group. */
  change(group: GroupConfig): void {
    const resource = mirroredIn(group);
    if (resource === undefined) return;
    const { config, keys, contexts } = this.parts;
    contexts.mirrors.set(resource.name, mirrorHome(config, () => keys.accepted[0]!, group, resource));
    this.#runners.get(group.name)?.change(resource);
  }

  /** Carries out an order of the engine. */
  async carryOut(order: CopyOrder): Promise<void> {
    const runner = this.#runners.get(order.group);
    const { signal } = this.parts;
    if (order.do === "outdate") await runner?.outdate(signal);
    else await runner?.resumeWrites(order.held, signal);
  }
}
