/**
 * Tracks, on one server, whether the groups that the latest configuration change restarts come back online. If one does
 * not, the change is rolled back. `core/cluster/reconfiguration/undo.ts` defines the list of those groups (the *watch*)
 * and its rules. A *generation* is the sequence number of a committed configuration.
 *
 * The watch is kept in memory, so a crash ends it. An agent that restarts for the change hands it over to its successor
 * in `watch.json`, which is read once.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import { count } from "../../agent/schemas.ts";
import { writePrivate } from "../../base/private_files.ts";
import { afterHeartbeat, afterStep, forHeartbeat, type RollbackWatch } from "../../cluster/reconfiguration/undo.ts";
import type { HeartbeatConfig, HeartbeatConfigWatch } from "../../cluster/protocol/message.ts";
import type { EngineState } from "../../cluster/state.ts";
import { type VersionMetadata, watchSchema } from "./config_store.ts";

const storedSchema = z.object({ format: z.literal(1), generation: count, watch: watchSchema });

export class ChangeWatch {
  /** By generation: the latest one, and the one that it replaces. */
  #watches = new Map<number, RollbackWatch | undefined>();
  readonly #path: string;

  constructor(stateDir: string, private readonly server: string) {
    this.#path = join(stateDir, "watch.json");
  }

  /** Takes over the watch of the previous agent. */
  async inherit(): Promise<void> {
    try {
      const stored = storedSchema.parse(JSON.parse(await Deno.readTextFile(this.#path)));
      await Deno.remove(this.#path);
      this.#watches.set(stored.generation, stored.watch);
    } catch {
      // Without a watch, nothing is rolled back.
    }
  }

  async handOver(): Promise<void> {
    const generation = Math.max(...this.#watches.keys());
    const watch = this.of(generation);
    if (watch) await writePrivate(this.#path, JSON.stringify({ format: 1, generation, watch })).catch(() => {});
  }

  /**
   * Starts to watch a configuration that is about to be committed. The watch of the `current` generation continues,
   * because the commit takes time and may fail, and a missing watch tells peers and the CLI that no undo will follow.
   */
  begin({ generation, watch }: VersionMetadata, current: number): void {
    this.#watches = new Map([[current, this.of(current)], [generation, watch]]);
  }

  /** Returns the watch of a generation; undefined if it has ended. */
  of(generation: number): RollbackWatch | undefined {
    const watch = this.#watches.get(generation);
    return watch?.groups.length ? watch : undefined;
  }

  heartbeatField(generation: number): HeartbeatConfigWatch | undefined {
    const watch = this.of(generation);
    return watch && forHeartbeat(watch);
  }

  /** Updates the watch after a step of the engine, which runs the configuration of this generation. */
  onStep(generation: number, state: EngineState): void {
    const watch = this.of(generation);
    if (watch) this.#watches.set(generation, afterStep(watch, this.server, state));
  }

  receive({ generation, watch: news }: HeartbeatConfig): void {
    const watch = this.of(generation);
    if (watch) this.#watches.set(generation, afterHeartbeat(watch, news));
  }
}
