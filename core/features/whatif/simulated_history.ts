/**
 * Lets the servers of a simulated cluster write their histories, as agents do. So a simulation has the same stories as
 * a real cluster.
 *
 * @module
 */
import { Recorder } from "../history/recorder.ts";
import type { Engine } from "../../cluster/engine.ts";
import type { HistoryRecord } from "../history/story/record.ts";
import type { Machine } from "../../simulation/machine.ts";
import type { World } from "../../simulation/world.ts";

/** The histories of all servers of one world. */
export class SimulatedHistory {
  /** Server -> the recorder of its latest agent. */
  readonly recorders = new Map<string, Recorder>();
  /** Resources that clients still reach while they are stopped. */
  readonly lasting = new Set<string>();
  readonly #written: HistoryRecord[] = [];
  readonly #known = new WeakSet<Engine>();
  world: World | undefined;

  /** `beginMs`: the wall clock of the server with this index when the world begins, in milliseconds since 1970. */
  constructor(private readonly beginMs: (index: number) => number) {}

  /** The records that the servers answer with now, and those in the files of those whose agent does not run. */
  get records(): HistoryRecord[] {
    const running = this.world?.machines.filter(({ running }) => running) ?? [];
    return [...this.#written, ...running.map(({ name }) => this.recorders.get(name)!.alive())];
  }

  /** Writes down that the agent of a server is alive, as it does from time to time. */
  keepAlive(server: string): void {
    this.#written.push(this.recorders.get(server)!.alive());
  }

  /** Finds the agents that have started. Call it after each event of the world. */
  follow(world: World): void {
    this.world = world;
    for (const [index, machine] of world.machines.entries()) {
      if (machine.engine && !this.#known.has(machine.engine)) this.#record(world, machine, index);
    }
  }

  #record(world: World, machine: Machine, index: number): void {
    const engine = machine.engine!;
    this.#known.add(engine);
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
    engine.step = (event, nowMs) => {
      recorder.stepping(event);
      const output = step(event, nowMs);
      output.reasons.forEach(recorder.reason);
      for (const command of output.commands) {
        recorder.ordered(command);
        const { group, resource } = { resource: "any", ...command } as { group: string; resource: string };
        const stops = command.do === "deactivate" || command.do === "emergency-stop";
        if (stops && !this.lasting.has(resource)) recorder.changing(group, resource);
      }
      recorder.stepped();
      return output;
    };
  }
}
