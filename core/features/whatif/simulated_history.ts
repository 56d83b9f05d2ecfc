/**
 * Lets the servers of a simulated cluster record their histories as real agents do, so that a simulation yields the
 * same outage reports as a real cluster.
 *
 * @module
 */
import type { Engine } from "../../cluster/engine.ts";
import type { Machine } from "../../simulation/machine.ts";
import type { World } from "../../simulation/world.ts";
import { Recorder } from "../history/recorder.ts";
import type { HistoryRecord } from "../history/outage/record.ts";

/** The histories of all servers of one simulated cluster (`World`). */
export class SimulatedHistory {
  /** Server -> the recorder of its latest agent. */
  readonly recorders = new Map<string, Recorder>();
  /** Resources that clients still reach while they are stopped. */
  readonly lasting = new Set<string>();
  readonly #written: HistoryRecord[] = [];
  readonly #recordedEngines = new WeakSet<Engine>();
  world: World | undefined;

  /** `beginMs`: the wall clock of the server with this index when the world begins, in milliseconds since 1970. */
  constructor(private readonly beginMs: (index: number) => number) {}

  /** The records that a query would return now, plus those on the disks of the servers whose agent is not running. */
  get records(): HistoryRecord[] {
    const running = this.world?.machines.filter(({ running }) => running) ?? [];
    return [...this.#written, ...running.map(({ name }) => this.recorders.get(name)!.alive())];
  }

  /** Records that the agent of a server is alive, as a real agent does periodically. */
  keepAlive(server: string): void {
    this.#written.push(this.recorders.get(server)!.alive());
  }

  /** Attaches a recorder to each newly started agent. Call it after each simulated event. */
  follow(world: World): void {
    this.world = world;
    for (const [index, machine] of world.machines.entries()) {
      if (machine.engine && !this.#recordedEngines.has(machine.engine)) this.#record(world, machine, index);
    }
  }

  /** Wraps `step` of the machine's engine, because a recorder must see the engine both before and after each step. */
  #record(world: World, machine: Machine, index: number): void {
    const engine = machine.engine!;
    this.#recordedEngines.add(engine);
    const recorder = new Recorder({
      server: machine.name,
      incarnation: engine.state().local.incarnation,
      nowMs: () => machine.clockMs,
      wallMs: () => this.beginMs(index) + world.nowMs,
      intervalMs: world.spec.timing.intervalMs,
      sendsClients: () => false,
      heartbeat: (server) => engine.state().peers.get(server)?.heartbeat ?? null,
      add: (record) => this.#written.push(structuredClone(record)),
    });
    this.recorders.set(machine.name, recorder);
    const step = engine.step.bind(engine);
    engine.step = (event, nowMs, earlier) => {
      recorder.stepping(event, earlier);
      const output = step(event, nowMs, earlier);
      output.reasons.forEach(recorder.reason);
      for (const command of output.commands) {
        recorder.ordered(command);
        // Self-fencing names no resource.
        const { group, resource } = { resource: "any", ...command } as { group: string; resource: string };
        const stops = command.do === "deactivate" || command.do === "emergency-stop";
        if (stops && !this.lasting.has(resource)) recorder.changing(group, resource);
      }
      recorder.stepped();
      return output;
    };
  }
}
