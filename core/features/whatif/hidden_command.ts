/**
 * The hidden command that simulates for the console. A simulation computes for seconds, so it has a process of its own,
 * which all others go ahead of. It reads its question from standard input, and prints the answer as JSON.
 *
 * @module
 */
import os from "node:os";
import { deserialize } from "node:v8";
import type { Engine } from "../../cluster/engine.ts";
import { sentence } from "../../sentences/words.ts";
import type { Machine } from "../../simulation/machine.ts";
import type { World } from "../../simulation/world.ts";
import { Recorder } from "../history/recorder.ts";
import type { HistoryRecord } from "../history/story/record.ts";
import { tellStory } from "../history/story/story.ts";
import { toldStory } from "../history/story/text.ts";
import { answer } from "./model/outcome.ts";
import { nameOf, type Question } from "./model/question.ts";
import { afterText, outageText, twoText } from "./model/tell.ts";
import type { Foreseen } from "./question.ts";

/** Runs the command. Returns the exit status. */
export async function main(): Promise<number> {
  os.setPriority(0, os.constants.priority.PRIORITY_LOW);
  const { question, group } = deserialize(Uint8Array.fromBase64(await new Response(Deno.stdin.readable).text()));
  await new Blob([JSON.stringify(foresee(question, group))]).stream().pipeTo(Deno.stdout.writable);
  return 0;
}

// Answers "what if this fails now?" for the console: the outcome for each group, and the story of one of them.

/** Simulates the question. `wanted`: the group whose story is told; default: the one that is hit hardest. */
export function foresee(question: Question, wanted?: string): Foreseen {
  const history = new SimulatedHistory(() => 0);
  const { groups, runMs, off } = answer(question, (world) => history.follow(world));
  const harm = ({ two, down, stopped, outageMs }: typeof groups[number]) =>
    two !== null ? 3 * runMs : stopped ? 0 : down ? 2 * runMs : outageMs;
  const chosen = groups.find(({ group }) => group === wanted) ?? groups.toSorted((a, b) => harm(b) - harm(a))[0];
  const { nowMs } = history.world!;
  const reference = question.spec.servers.find((server) => !off.includes(server)) ?? question.spec.servers[0]!;
  const { story } = tellStory(history.records, reference, { nowMs, ...chosen && { group: chosen.group } });
  // The cluster has also started in the simulation, and that is not what was asked.
  const isNew = story !== null && chosen !== undefined && chosen.outages.length > 0 && chosen.before.length > 0;
  return {
    question: sentence(nameOf(question)),
    groups: groups.map((one) => ({
      name: one.group,
      before: one.before.join(" and ") || "no server",
      after: afterText(one),
      outage: outageText(one),
      two: twoText(one.two),
      verdict: one.two !== null || (one.down && !one.stopped) ? "critical" : one.outageMs > 0 ? "warning" : "ok",
    })),
    chosen: chosen === undefined ? null : {
      group: chosen.group,
      decides: sentence(chosen.decides),
      story: isNew ? { ...toldStory(story, true), because: [] } : null,
    },
  };
}

// Lets the servers of a simulated cluster write their histories, as agents do. So a simulation has the same stories as
// a real cluster.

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
    engine.step = (event, nowMs, earlier) => {
      recorder.stepping(event, earlier);
      const output = step(event, nowMs, earlier);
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
