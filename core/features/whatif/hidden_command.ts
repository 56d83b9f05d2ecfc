/**
 * The internal command that runs a what-if simulation for the console. A simulation computes for seconds, so it runs in
 * its own low-priority process. It reads the scenario from standard input, and prints the result as JSON.
 *
 * @module
 */
import os from "node:os";
import { deserialize } from "node:v8";
import type { Engine } from "../../cluster/engine.ts";
import { withFullStop } from "../../messages/format.ts";
import type { Machine } from "../../simulation/machine.ts";
import type { World } from "../../simulation/world.ts";
import { Recorder } from "../history/recorder.ts";
import type { HistoryRecord } from "../history/outage/record.ts";
import { buildWhyReport } from "../history/outage/report.ts";
import { describeOutage } from "../history/outage/text.ts";
import { simulateScenario } from "./model/outcome.ts";
import { nameOf, type Scenario } from "./model/scenario.ts";
import { afterText, outageText, splitBrainText } from "./model/describe.ts";
import type { WhatIfResult } from "./request.ts";

/** Runs the command. Returns the exit status. */
export async function main(): Promise<number> {
  os.setPriority(0, os.constants.priority.PRIORITY_LOW);
  const { question, group } = deserialize(Uint8Array.fromBase64(await new Response(Deno.stdin.readable).text()));
  await new Blob([JSON.stringify(simulateWhatIf(question, group))]).stream().pipeTo(Deno.stdout.writable);
  return 0;
}

/**
 * Simulates a scenario, and returns the outcome for each group. `wanted`: the group that gets an outage report;
 * default: the worst affected one.
 */
export function simulateWhatIf(scenario: Scenario, wanted?: string): WhatIfResult {
  const history = new SimulatedHistory(() => 0);
  const { groups, runMs, off } = simulateScenario(scenario, (world) => history.follow(world));
  const harm = ({ two, down, stopped, outageMs }: typeof groups[number]) =>
    two !== null ? 3 * runMs : stopped ? 0 : down ? 2 * runMs : outageMs;
  const chosen = groups.find(({ group }) => group === wanted) ?? groups.toSorted((a, b) => harm(b) - harm(a))[0];
  const { nowMs } = history.world!;
  const reference = scenario.spec.servers.find((server) => !off.includes(server)) ?? scenario.spec.servers[0]!;
  const { story: outageReport } = buildWhyReport(history.records, reference, {
    nowMs,
    ...chosen && { group: chosen.group },
  });
  // The simulated history also has the cluster's initial start, which is not the outage of interest.
  const isNew = outageReport !== null && chosen !== undefined && chosen.outages.length > 0 && chosen.before.length > 0;
  return {
    question: withFullStop(nameOf(scenario)),
    groups: groups.map((one) => ({
      name: one.group,
      before: one.before.join(" and ") || "no server",
      after: afterText(one),
      outage: outageText(one),
      two: splitBrainText(one.two),
      verdict: one.two !== null || (one.down && !one.stopped) ? "critical" : one.outageMs > 0 ? "warning" : "ok",
    })),
    chosen: chosen === undefined ? null : {
      group: chosen.group,
      decides: withFullStop(chosen.decides),
      story: isNew ? { ...describeOutage(outageReport, true), because: [] } : null,
    },
  };
}

// The servers of a simulated cluster record their histories as real agents do, so a simulation yields the same outage
// reports as a real cluster.

/** The histories of all servers of one simulated cluster (`World`). */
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
