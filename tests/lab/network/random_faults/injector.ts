/**
 * Injects random faults into a lab cluster, and records what was broken when. Each recorded interval starts before the
 * injection and ends after the repair, so that nothing broken counts as working.
 *
 * @module
 */
import type { LabCluster } from "../cluster.ts";
import { nowMs, signalTo } from "../../../kit/commands.ts";
import { sleep, until } from "../../../kit/wait.ts";
import { WITNESS } from "../kinds.ts";
import type { Direction } from "../network.ts";
import type { LabServer } from "../server.ts";
import type { BrokenInterval } from "./ability.ts";
import { type CutDirection, from, nameOf, type Role, type TimedFault, to } from "./draw.ts";

/** The time within which a started agent responds. */
const STARTED_MS = 20_000;

/** The servers in their roles. */
export type Roles = Readonly<Record<Role, LabServer>>;

/** The actual times of one injected fault, as Unix time in milliseconds. */
export interface InjectedFault {
  name: string;
  fromMs: number;
  toMs: number;
}

/** Injects faults into one cluster. */
export class FaultInjector {
  /** All that was broken since {@linkcode forget}. */
  readonly broken: BrokenInterval[] = [];
  readonly #cuts: Direction[][] = [];
  #cutting: Promise<void> = Promise.resolve();

  constructor(private readonly cluster: LabCluster) {}

  forget(): void {
    this.broken.length = 0;
  }

  /** Waits for the fault's start time, injects it, and repairs it. */
  async strike(strike: TimedFault, roles: Roles, startMs: number): Promise<InjectedFault> {
    await sleep(startMs + strike.fromMs - nowMs());
    const fromMs = nowMs();
    const notes = this.#broken(strike, roles).map((what): BrokenInterval => ({ what, fromMs, toMs: Infinity }));
    this.broken.push(...notes);
    await this.#execute(strike, roles);
    const toMs = nowMs();
    for (const note of notes) note.toMs = toMs;
    return { name: nameOf(strike), fromMs, toMs };
  }

  async #execute(strike: TimedFault, roles: Roles): Promise<void> {
    const { witness } = this.cluster;
    const last = () => sleep(strike.lastsMs);
    switch (strike.kind) {
      case "kill": {
        const server = roles[strike.part];
        await server.kill();
        await last();
        server.start();
        await until(`the agent of ${server.name} answers`, () => server.status(), {
          withinMs: STARTED_MS,
          everyMs: 20,
        });
        return;
      }
      case "pause":
        roles[strike.part].signal("SIGSTOP");
        await last();
        return roles[strike.part].signal("SIGCONT");
      case "stall":
        return await this.#stall(roles[strike.part], strike.lastsMs);
      case "link":
        return await this.#cut(directions(roles[from(strike)].name, roles[to(strike)].name, strike.way), last);
      case "witness link":
        return await this.#cut(
          directions(roles[strike.part].name, WITNESS.name, strike.way, strike.way === "in"),
          last,
        );
      case "witness stop":
        await witness?.kill();
        await last();
        return await witness?.start();
      case "witness pause":
        witness?.pause();
        await last();
        return await witness?.resume();
      default:
        throw unknown(strike);
    }
  }

  /** Stalls all processes of a server, as when its hypervisor does not run it. */
  async #stall(server: LabServer, ms: number): Promise<void> {
    const pids = await this.cluster.network.processes(server.name);
    const fromMs = nowMs();
    for (const pid of pids) signalTo(pid, "SIGSTOP");
    await sleep(fromMs + ms - nowMs());
    for (const pid of pids) signalTo(pid, "SIGCONT");
  }

  /** The cuts of overlapping faults add up. */
  async #cut(cut: Direction[], last: () => Promise<void>): Promise<void> {
    this.#cuts.push(cut);
    await this.#applyCuts();
    await last();
    this.#cuts.splice(this.#cuts.indexOf(cut), 1);
    await this.#applyCuts();
  }

  /** Changes are serialized; each applies the cuts that are wanted by then. */
  #applyCuts(): Promise<void> {
    return this.#cutting = this.#cutting.then(() => this.cluster.network.cut(this.#cuts.flat()));
  }

  #broken(strike: TimedFault, roles: Roles): BrokenInterval["what"][] {
    switch (strike.kind) {
      case "kill":
      case "pause":
      case "stall":
        return [{ host: roles[strike.part].name }];
      case "link":
        return directions(roles[from(strike)].name, roles[to(strike)].name, strike.way)
          .map((direction) => ({ direction }));
      case "witness link":
        return directions(roles[strike.part].name, WITNESS.name, strike.way, strike.way === "in")
          .map((direction) => ({ direction }));
      case "witness stop":
      case "witness pause":
        return [{ host: WITNESS.name }];
      default:
        throw unknown(strike);
    }
  }
}

function unknown({ kind }: { kind: string }): Error {
  return new Error(`there is no fault "${kind}"`);
}

function directions(sender: string, receiver: string, way: CutDirection, turned = false): Direction[] {
  const there: Direction = turned ? [receiver, sender] : [sender, receiver];
  return way === "both" ? [there, [there[1], there[0]]] : [there];
}
