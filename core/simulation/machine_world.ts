import type { Engine } from "../cluster/engine.ts";
import type { Event, Output } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Fence } from "./fence.ts";
import type { Server } from "./world_view.ts";
import type { Services } from "./services.ts";
import type { WitnessStore } from "./witness_store.ts";
import type { OperationsWorld } from "./resource_operations.ts";

/** The part of the simulated world that a `Machine` uses. `World` contains the machines, so they can't import it. */
export interface MachineWorld extends OperationsWorld {
  readonly witness: WitnessStore;
  readonly previousEngine: typeof Engine;
  readonly fence: Fence;
  readonly services: Services | null;
  /** The probability that a machine loses its power during a write to disk. */
  readonly tornWriteChance: number;
  /** The time from a reboot until the agent runs again. Null: the same as after a crash. */
  readonly rebootMs: number | null;
  /** True if a slow processor handles several queued events in one step. */
  readonly batchesEvents: boolean;
  /** Returns the seed for the engine of one agent run. */
  seedFor(run: string): number;
  broadcast(from: Server, heartbeat: Heartbeat): void;
  observe(machine: Server, event: Event, output: Output, isBeforeStep?: boolean): void;
}
