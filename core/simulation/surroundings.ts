import type { Engine } from "../cluster/engine.ts";
import type { Event, Output } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Fence } from "./fence.ts";
import type { Server } from "./scene.ts";
import type { Services } from "./services.ts";
import type { WitnessStore } from "./witness_store.ts";
import type { WorkScene } from "./work.ts";

/** The world as a machine sees it. */
export interface Surroundings extends WorkScene {
  readonly witness: WitnessStore;
  readonly previousEngine: typeof Engine;
  readonly fence: Fence;
  readonly services: Services | null;
  /** The probability that a machine loses its power during a write to disk. */
  readonly tearing: number;
  /** The time from a reboot until the agent runs again. Null: as after any other way down. */
  readonly rebootMs: number | null;
  /** True if events that wait for a slow processor share a step. */
  readonly gathers: boolean;
  /** Returns the seed for the engine of one life. */
  seedFor(life: string): number;
  broadcast(from: Server, heartbeat: Heartbeat): void;
  observe(machine: Server, event: Event, output: Output, isBeforeStep?: boolean): void;
}
