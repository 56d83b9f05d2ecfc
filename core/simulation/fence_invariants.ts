/**
 * The simulator's invariants for groups that an engine knows to be fenced (paused or killed, and so unable to act):
 *
 * - Their self-fencing does not fail, which would power off the machine, and is not relaxed into an ordinary stop.
 * - They are released only when everything is down.
 * - A pause ends after `maxPause`, and when the server leaves the cluster. No monitor of the group runs during it.
 *
 * @module
 */
import type { Event, Output } from "../cluster/events.ts";
import type { Server, WorldView } from "./world_view.ts";
import { Violation } from "./trace.ts";

/** The tracked state of one agent run. */
interface Agent {
  runId: number;
  isLeaving: boolean;
  /** The groups whose latest command is to self-fence, and those of them that are fenced. */
  stopping: Set<string>;
  fenced: Set<string>;
  /** Group -> since when it is paused, on the clock of the machine. */
  pausedMs: Map<string, number>;
}

/** Tracks the fenced groups of all servers. */
export class FenceInvariants {
  /** The number of pauses that began, that ended with a resume, and that ended with a kill. */
  readonly counts = { "paused": 0, "resumed": 0, "pause-ended": 0 };
  readonly #agents = new Map<Server, Agent>();

  constructor(private readonly world: WorldView) {}

  /**
   * Checks the invariants after an engine step. `isBeforeStep`: the event is batched into a step that has not run yet.
   */
  afterStep(machine: Server, event: Event, { reasons, commands }: Output, isBeforeStep = false): void {
    const { runId, name } = machine;
    let agent = this.#agents.get(machine);
    if (agent?.runId !== runId) {
      agent = { runId, isLeaving: false, stopping: new Set(), fenced: new Set(), pausedMs: new Map() };
      this.#agents.set(machine, agent);
    }
    const { stopping, fenced, pausedMs } = agent;
    const forget = (group: string) => [stopping, fenced, pausedMs].forEach((groups) => groups.delete(group));
    if (event.type === "self-fenced" && stopping.has(event.group)) fenced.add(event.group);
    for (const { kind, group = "" } of reasons) {
      if (kind === "paused" || kind === "resumed" || kind === "pause-ended") this.counts[kind] += 1;
      if (kind === "leaving") agent.isLeaving = true;
      else if (kind === "paused") pausedMs.set(group, machine.clockMs);
      else if (kind === "pause-ended") pausedMs.delete(group);
      else if (kind === "emergency-stop-failed" || kind === "emergency-stop-relaxed") {
        if (fenced.has(group)) this.#violate(`${name} treats ${group} as able to act, although it is fenced`);
      } else if (kind === "released" || kind === "emergency-stopped") {
        if (stopping.has(group) && machine.active(group)) this.#violate(`${name} releases ${group} before it is down`);
        forget(group);
      }
    }
    for (const command of commands) {
      if (command.do === "emergency-stop") stopping.add(command.group);
      else if (command.do === "resume" || command.do === "deactivate") forget(command.group);
    }
    for (const [group, sinceMs] of isBeforeStep ? [] : pausedMs) {
      const { maxPauseMs = 0 } = machine.spec.groups.find((one) => one.name === group) ?? {};
      if (agent.isLeaving || machine.clockMs - sinceMs > maxPauseMs) {
        this.#violate(`${name} keeps ${group} paused too long`);
      }
      for (const { name: monitor, recovery: { target } } of machine.spec.monitors) {
        if (!("group" in target) || target.group !== group || !machine.monitors.has(monitor)) continue;
        this.#violate(`a monitor of ${group} runs on ${name} during its pause`);
      }
    }
  }

  #violate(what: string): never {
    throw new Violation(`${what}, at ${this.world.nowMs.toFixed(1)} ms`);
  }
}
