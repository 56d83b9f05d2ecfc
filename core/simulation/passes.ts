/**
 * The invariants about the passes of monitors, judged by the verdicts that each engine got:
 *
 * - A monitor is called normal, and its recovery begins anew, only after `successes` passes in a row.
 * - A group goes back only to a server on which the monitors that it needs have passed.
 *
 * @module
 */
import type { Event, Output } from "../cluster/events.ts";
import type { Heartbeat } from "../cluster/protocol/message.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { Scene, Server } from "./scene.ts";
import { Violation } from "./trace.ts";

/** The facts about one life of an agent. */
interface Agent {
  life: number;
  /** Monitor -> its passes in a row. */
  passes: Map<string, number>;
  /** The monitors that have begun a recovery, and have not been well since. */
  recovering: Set<string>;
  /** Server and group -> when the agent last got a heartbeat that was sent while that server was fit, on its clock. */
  fitMs: Map<string, number>;
}

/** Follows the monitors of all servers. */
export class Passes {
  readonly #agents = new Map<Server, Agent>();
  /** Incarnation -> sequence number of a heartbeat -> the groups for which its sender was not fit then. */
  readonly #unfit = new Map<string, Map<number, readonly string[]>>();

  constructor(private readonly world: Scene) {}

  /** Checks the invariants after a step of an engine. */
  stepped(machine: Server, event: Event, { reasons, heartbeat }: Output): void {
    const { life } = machine;
    let agent = this.#agents.get(machine);
    if (agent?.life !== life) {
      this.#agents.set(machine, agent = { life, passes: new Map(), recovering: new Set(), fitMs: new Map() });
    }
    if (event.type === "heartbeat") this.#received(machine, agent, event.heartbeat);
    else if (event.type === "verdict") {
      const { monitor, verdict } = event;
      agent.passes.set(monitor, verdict.status === "normal" ? (agent.passes.get(monitor) ?? 0) + 1 : 0);
      if (isWell(machine, agent, monitor)) agent.recovering.delete(monitor);
    }
    for (const reason of reasons) this.#said(machine, agent, reason);
    if (heartbeat) this.#sent(machine, agent, heartbeat);
  }

  #said(machine: Server, agent: Agent, reason: Reason): void {
    if (reason.kind === "operator-resets") agent.recovering.clear();
    else if (reason.kind === "monitor-normal" && !isWell(machine, agent, reason.monitor)) {
      this.#break(`${reason.monitor} is called normal on ${machine.name} after too few passes`);
    } else if (reason.kind === "recovery" && reason.taken.step === "reactivation") {
      if (reason.taken.number === 1 && agent.recovering.has(reason.monitor)) {
        this.#break(`${reason.monitor} begins its recovery anew on ${machine.name} after too few passes`);
      }
      agent.recovering.add(reason.monitor);
    } else if (reason.kind === "failback") {
      const { group, to } = reason;
      if (!machine.spec.groups.some(({ name, healthy }) => name === group && healthy)) return;
      if (machine.clockMs - (agent.fitMs.get(`${to} ${group}`) ?? -Infinity) < machine.spec.timing.detectionMs) return;
      this.#break(`${group} goes back to ${to} before its checks have passed`);
    }
  }

  #sent(machine: Server, agent: Agent, { incarnation, sequence }: Heartbeat): void {
    const isOpen = (monitor: string) => !isWell(machine, agent, monitor) && !machine.engine?.glance.suspended(monitor);
    const groups = machine.spec.groups.filter(({ healthy }) => healthy?.monitors.some(isOpen));
    if (groups.length === 0) return;
    const sent = this.#unfit.get(incarnation) ?? new Map<number, readonly string[]>();
    this.#unfit.set(incarnation, sent.set(sequence, groups.map(({ name }) => name)));
  }

  #received(machine: Server, agent: Agent, { from, incarnation, sequence }: Heartbeat): void {
    for (const { name, healthy } of machine.spec.groups) {
      if (!healthy || this.#unfit.get(incarnation)?.get(sequence)?.includes(name)) continue;
      agent.fitMs.set(`${from} ${name}`, machine.clockMs);
    }
  }

  #break(what: string): never {
    throw new Violation(`${what}, at ${this.world.nowMs.toFixed(1)} ms`);
  }
}

function isWell({ spec }: Server, { passes }: Agent, monitor: string): boolean {
  return (passes.get(monitor) ?? 0) >= (spec.monitors.find(({ name }) => name === monitor)?.successes ?? 1);
}
