/**
 * The world of the simulator and the scenarios. Unlike the one that `baton simulate` runs, it checks the premises of
 * the proofs (`premises.ts`), and throws if a setting that it or a machine does not have is assigned.
 *
 * @module
 */
import type { Event, Output } from "../../core/cluster/events.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { World } from "../../core/simulation/world.ts";
import type { Server } from "../../core/simulation/world_view.ts";
import { Premises } from "./premises.ts";

/** A world with the checks that only tests need. */
export class CheckedWorld extends World {
  readonly #premises = new Premises();
  /** The events of the step in progress. */
  #events: Event[] = [];

  constructor(...args: ConstructorParameters<typeof World>) {
    super(...args);
    Object.seal(this);
  }

  override addMachine(...args: Parameters<World["addMachine"]>): Machine {
    return Object.seal(super.addMachine(...args));
  }

  override observe(machine: Server, event: Event, output: Output, isBeforeStep = false): void {
    super.observe(machine, event, output, isBeforeStep);
    const events = this.#events;
    events.push(event);
    if (isBeforeStep) return;
    this.#events = [];
    this.#premises.afterStep(machine, events, output);
  }
}
