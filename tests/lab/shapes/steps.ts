/**
 * Executes the steps of a plan (see `plan.ts`), and heals their faults.
 *
 * @module
 */
import type { Guest } from "../../kit/guests/guest.ts";
import { type Cut, OUTSIDE } from "../../kit/guests/network.ts";
import { ShellTimeout } from "../../kit/guests/shell.ts";
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import { isApiFault } from "./api_faults.ts";
import { attempt, COMMAND_MS, everywhere } from "./backend.ts";
import type { Cluster } from "./cluster.ts";
import { CONFIGURATION } from "./linux.ts";
import { OUTAGE_MS, type Step } from "./plan.ts";
import type { Command } from "./record.ts";

/** `sed -i` replaces the file, and would lose what a simultaneous step writes to it. The reloads still overlap. */
const EXCLUSIVELY = "flock /etc";
/** Allows 40 s beyond the 30 s that a dependent gets to stop. */
const WAIT = "--wait 70";
const TIMED_OUT = 124;

/** Returns the text that the edit at this place of a plan puts into the configuration. */
export function editedText(place: number): string {
  return `timeout: ${3_501 + place}ms`;
}

/** The faults and commands of one episode. */
export class Steps {
  readonly commands: Command[] = [];
  readonly #cuts = new Map<Step, Cut[]>();

  constructor(private readonly cluster: Cluster) {}

  /** Resolves when the step has ended. `place` is its index in the plan. */
  async take(step: Step, place = 0): Promise<void> {
    const { cluster } = this;
    const { verb, server = "" } = step;
    const guest = cluster.server(server);
    if (verb === "api-cut") return await this.#cut(step, guest, [OUTSIDE], cluster.region!.portOf("ec2", guest));
    if (isApiFault(verb)) return cluster.region!.fail(verb);
    switch (verb) {
      case "power":
        return await cluster.power.pull(guest);
      case "reboot":
        if (await attempt(guest, "true")) await cluster.power.reboot(guest, false);
        return;
      case "partition":
      case "cut-peer":
      case "cut-witness": {
        // Among three servers, the third one is the witness of the other two.
        const voters = this.#votersOf(guest);
        return await this.#cut(step, guest, verb === "partition" ? voters : [voters[verb === "cut-peer" ? 0 : 1]!]);
      }
      case "short-outage":
      case "long-outage":
        await Promise.all(cluster.guests.all.map((guest) => this.#cut(step, guest, this.#votersOf(guest))));
        await sleep(OUTAGE_MS[verb]);
        return await this.#repair((other) => other === step);
      case "heal":
        return await this.heal(guest);
      case "agent-kill":
      case "agent-hang":
      case "crash":
      case "hang":
      case "stall":
      case "refuse-login":
      case "daemon-reload":
      case "daemon-reexec":
      case "service-restart":
      case "manual-start":
        return await cluster.backend.take(step);
      case "upgrade":
        return await this.#upgrade(step);
      default:
        this.commands.push({ step, ...await this.type(step.on ?? server, commandOf(step, place)) });
    }
  }

  /** Runs an operator's command. */
  async type(server: string, line: string): Promise<Omit<Command, "step">> {
    const [guest, fromMs] = [this.cluster.server(server), nowMs()];
    const boot = guest.isOn && guest.pid;
    const { status, out } = await guest.try(`{ ${line}; } 2>&1`, COMMAND_MS).catch((error: Error) => ({
      status: error instanceof ShellTimeout ? TIMED_OUT : undefined,
      out: error.message,
    }));
    const isLost = status === undefined || !guest.isOn || guest.pid !== boot;
    return { fromMs, toMs: nowMs(), status: isLost ? "lost" : status === TIMED_OUT ? "endless" : status, output: out };
  }

  /** Runs a command on all servers that are up. */
  everywhere(command: string): Promise<void> {
    return everywhere(this.cluster.guests, command);
  }

  /** Ends the lasting faults of a server. */
  async heal(guest: Guest): Promise<void> {
    this.cluster.power.restore(guest);
    await this.#repair(({ verb, server }) => server === guest.name && !isApiFault(verb));
    await this.cluster.backend.heal(guest);
  }

  /** Ends the faults of the EC2 API. */
  async healApi(): Promise<void> {
    this.cluster.region!.heal();
    await this.#repair(({ verb }) => isApiFault(verb));
  }

  /**
   * Upgrades one server after the other. Then it restarts the step's resource and its agent, because only a daemon that
   * the new release has started can have an output that outlives the agent.
   */
  async #upgrade(step: Step): Promise<void> {
    const restartAgent = commandOf({ ...step, verb: "baton-restart" });
    const lines = [
      ...this.cluster.guests.all.map(({ name }) => [name, `install-from upgrade && ${restartAgent}`] as const),
      [step.on!, `${commandOf({ ...step, verb: "resource-restart" })} && ${restartAgent} && sleep 3`] as const,
    ];
    for (const [server, line] of lines) this.commands.push({ step, ...await this.type(server, line) });
  }

  #votersOf(guest: Guest): number[] {
    const others = this.cluster.guests.all.filter((other) => other !== guest).map(({ number }) => number);
    return this.cluster.witnessPortOf(guest) === undefined ? others : [...others, OUTSIDE];
  }

  /** Cuts a server off from others. Outside, that is only one port, so the clients are never cut off. */
  async #cut(
    step: Step,
    guest: Guest,
    others: readonly number[],
    port = this.cluster.witnessPortOf(guest),
  ): Promise<void> {
    const { number } = guest;
    const cut = (from: number, to: number, only?: number): Cut => ({ link: "interconnect", from, to, only });
    const cuts = others.flatMap((other) =>
      other === OUTSIDE ? [cut(number, OUTSIDE, port)] : [cut(number, other), cut(other, number)]
    );
    this.#cuts.set(step, [...this.#cuts.get(step) ?? [], ...cuts]);
    await this.cluster.guests.network.replace([...this.#cuts.values()].flat());
  }

  async #repair(isOver: (step: Step) => boolean): Promise<void> {
    for (const step of this.#cuts.keys()) if (isOver(step)) this.#cuts.delete(step);
    await this.cluster.guests.network.replace([...this.#cuts.values()].flat());
  }
}

/** Returns the command line of a step that an operator types, and whose exit status the oracle judges. */
export function commandOf({ verb, group, server }: Step, place = 0): string {
  switch (verb) {
    case "agent-restart":
      return "systemctl restart baton";
    case "baton-restart":
      return `baton restart ${WAIT}`;
    case "agent-stop":
      return "net stop baton";
    case "service-stop":
      return `net stop ${group}`;
    case "redeploy":
      // The copying of files takes 5 s.
      return `net stop ${group} && sleep 5 && net start ${group}`;
    case "iisreset":
      return `net stop ${group} && net stop ${group}-first && net start ${group}-first && net start ${group}`;
    case "resource-restart":
      return `baton restart ${group}-app ${WAIT}`;
    case "edit":
      return `${EXCLUSIVELY} sed -i -E '/ ${group}-app:/s/timeout: [0-9]+ms/${
        editedText(place)
      }/' ${CONFIGURATION} && baton reload ${WAIT}`;
    case "typo":
      return `${EXCLUSIVELY} sh -c "echo 'grops: 1' >>${CONFIGURATION}" && baton reload ${WAIT}`;
    case "undrain":
    case "suspend":
    case "resume":
      return `baton ${verb} ${group ?? server}`;
    case "move":
    case "drain":
    case "freeze":
    case "thaw":
    case "stop":
    case "start":
      return ["baton", verb, group, server, WAIT].filter(Boolean).join(" ");
    default:
      // Baton would refuse it too, but the oracle lets a command fail in a plan of several steps.
      throw new Error(`there is no command "${verb}"`);
  }
}
