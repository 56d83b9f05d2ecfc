/**
 * The invariant that Baton does not cut off a stop while no other server can have the group: an emergency stop for an
 * ended lease is over in the step in which a majority confirms what was sent since it began. Only a stop that loses
 * its lease again and again may stay one (`last_resort.ts`).
 *
 * @module
 */
import type { Output } from "../cluster/events.ts";
import { MOST_RELAXATIONS } from "../cluster/stopping/last_resort.ts";
import type { Scene, Server } from "./scene.ts";
import { Violation } from "./trace.ts";

/** The emergency stops of one agent. */
interface Stops {
  life: number;
  /** Group -> when its lease ended, on the clock of the machine. */
  sinceMs: Map<string, number>;
  /** Group -> how often its stop has become an ordinary one since it was last won. */
  relaxed: Map<string, number>;
  /** True once a final action has begun, which nothing calls off. */
  ends: boolean;
}

/** A time is later than another one if it is more than a rounding error later, in milliseconds. */
const LATER_MS = 0.001;

/** Follows the emergency stops of all servers. */
export class Patience {
  readonly #stops = new Map<Server, Stops>();

  constructor(private readonly world: Scene) {}

  /** Checks the invariant after a step of an engine. */
  stepped(machine: Server, { reasons, commands }: Output): void {
    const { engine, life } = machine;
    let stops = this.#stops.get(machine);
    if (stops?.life !== life) {
      this.#stops.set(machine, stops = { life, sinceMs: new Map(), relaxed: new Map(), ends: false });
    }
    for (const reason of reasons) {
      if (reason.kind === "lease-lost") stops.sinceMs.set(reason.group, machine.clockMs);
      else if (reason.kind === "won") stops.relaxed.delete(reason.group);
      else if (reason.kind === "emergency-stop-relaxed") {
        stops.relaxed.set(reason.group, (stops.relaxed.get(reason.group) ?? 0) + 1);
      } else if (reason.kind === "emergency-stopped") stops.sinceMs.delete(reason.group);
      else if (reason.kind === "final-action") stops.ends = true;
      // The clock has missed some time, so what it says of earlier heartbeats is wrong.
      else if (reason.kind === "suspended") stops.sinceMs.clear();
    }
    if (!engine || stops.ends || stops.sinceMs.size === 0) return;
    for (const command of commands) if (command.do === "deactivate") stops.sinceMs.delete(command.group);
    for (const [group, sinceMs] of stops.sinceMs) {
      const untilMs = engine.leaseUntilMs(group);
      if (untilMs <= machine.clockMs || untilMs - engine.timing(group).leaseMs < sinceMs + LATER_MS) continue;
      if (!machine.active(group) || (stops.relaxed.get(group) ?? 0) >= MOST_RELAXATIONS) continue;
      throw new Violation(
        `${machine.name} is confirmed, and still cuts off the stop of ${group}, at ${this.world.nowMs.toFixed(1)} ms`,
      );
    }
  }
}
