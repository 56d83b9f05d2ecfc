/**
 * Simulates how agents watch a configuration change and undo it if a group fails to start, by the rules of
 * `core/cluster/reconfiguration/undo.ts`. Also tracks the facts against which an undo is checked. A resource that a group gains
 * counts as new, and as storage if it is a database.
 */
import {
  afterHeartbeat,
  afterStep,
  allowsUndo,
  forHeartbeat,
  type RollbackWatch,
  undoOf,
} from "../../core/cluster/reconfiguration/undo.ts";
import type { Event, Output } from "../../core/cluster/events.ts";
import type { Heartbeat, HeartbeatConfigWatch } from "../../core/cluster/protocol/message.ts";
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { View } from "../../core/cluster/view.ts";
import type { Machine } from "../../core/simulation/machine.ts";
import { Violation } from "../../core/simulation/trace.ts";
import type { Config } from "./edits.ts";

/** A watched change. `order`: the servers that take part. */
export interface WatchedChange {
  watch: RollbackWatch;
  previous: Config;
  spec: ClusterSpec;
  generation: number;
  order: string[];
  /** The groups that have served with it, and whether its storage has started. No server knows these for certain. */
  served: Set<string>;
  hasStorageStarted?: true;
}

/** The part of a heartbeat that an agent adds. */
interface WatchReport {
  server: string;
  generation: number;
  digest: string;
  running: string;
  watch: HeartbeatConfigWatch | undefined;
}

/** The state of one agent. */
interface Agent {
  runId: number;
  board: Map<string, WatchReport>;
  own?: { change: WatchedChange; watch: RollbackWatch };
}

/** Returns the watch of a change, as the server with this view plans it. */
export function watchOf(before: ClusterSpec, after: ClusterSpec, view: View): RollbackWatch {
  const changed = after.groups.flatMap(({ name: group, resources }) => {
    const former = before.groups.find(({ name }) => name === group)?.resources.map(({ name }) => name) ?? [];
    const names = resources.map(({ name }) => name);
    const first = names.findIndex((name, index) => name !== former[index]);
    const added = names.filter((name) => !former.includes(name));
    const server = view.groups.find(({ name }) => name === group)?.servers.find(({ status }) => status === "online");
    const index = names.findIndex((name) => name.startsWith("db") && added.includes(name));
    return first === -1
      ? []
      : [{ group, server: server?.name, size: names.length, affected: names.slice(first), added, index }];
  });
  return {
    groups: changed.flatMap(({ server, index: _, ...rest }) => server === undefined ? [] : [{ ...rest, server }]),
    storage: changed.filter(({ index }) => index !== -1).map(({ group, index }) => ({ group, index })),
  };
}

export class Watches {
  readonly #agents = new Map<Machine, Agent>();
  readonly #reports = new Map<string, WatchReport>();
  readonly #changes = new Map<ClusterSpec, WatchedChange>();

  /** Observes the steps of these machines. Until this is called, the watch costs a history nothing. */
  follow(machines: readonly Machine[]): void {
    for (const machine of machines) machine.onStep ??= (events, output) => this.#stepped(machine, events, output);
  }

  /**
   * Notes that a machine is about to commit a change. It watches only one that it has prepared, from the latest
   * configuration.
   */
  begin(machine: Machine, change: WatchedChange | undefined): void {
    if (change) this.#changes.set(change.spec, change);
    const isWatching = change && machine.spec === machine.file && !machine.isPrevious;
    this.#agentOf(machine).own = isWatching ? { change, watch: change.watch } : undefined;
  }

  /** Returns the change that this machine undoes now, with the consent of `machines`. Throws if it must not. */
  due(machine: Machine, machines: readonly Machine[]): WatchedChange | undefined {
    const { own, board } = this.#agentOf(machine);
    const failure = own?.watch.failure;
    if (!own || failure?.server !== machine.as) return undefined;
    const { change, watch } = own;
    if ("waits" in undoOf(watch, change, machine.engine!.view(), [this.#reportOf(machine), ...board.values()])) {
      return undefined;
    }
    const asked = machines.filter(({ as }) => change.order.includes(as));
    if (!asked.every((one) => allowsUndo(this.#agentOf(one).own?.watch, failure.group))) return undefined;
    const what = `${machine.name} undoes generation ${change.generation}`;
    if (change.served.has(failure.group)) throw new Violation(`${what}, with which ${failure.group} has served`);
    if (change.hasStorageStarted) throw new Violation(`${what}, whose storage has started`);
    return change;
  }

  #stepped(machine: Machine, events: readonly Event[], { heartbeat, reasons }: Output): void {
    const agent = this.#agentOf(machine), { own } = agent;
    if (heartbeat) this.#reports.set(keyOf(heartbeat), this.#reportOf(machine));
    for (const event of events) {
      const report = event.type === "heartbeat" && this.#reports.get(keyOf(event.heartbeat));
      if (!report) continue;
      agent.board.set(report.server, report);
      if (own?.change.generation === report.generation) own.watch = afterHeartbeat(own.watch, report.watch);
    }
    if (own?.change.spec === machine.spec) own.watch = afterStep(own.watch, machine.as, machine.engine!.state());
    const change = this.#changes.get(machine.spec);
    for (const reason of change ? reasons : []) {
      if (reason.kind === "online" && !this.#fails(machine, change!, reason.group)) change!.served.add(reason.group);
      const isStorage = reason.kind === "activated" &&
        change!.watch.storage.some(({ group, index }) =>
          machine.spec.groups.find(({ name }) => name === group)?.resources[index]?.name === reason.resource
        );
      if (isStorage) change!.hasStorageStarted = true;
    }
  }

  /** Returns whether a group has left the state online within the step in which it reached it. */
  #fails({ engine }: Machine, { watch }: WatchedChange, group: string): boolean {
    return engine!.queries.status(group) !== "online" || !watch.groups.some((one) => one.group === group);
  }

  #reportOf(machine: Machine): WatchReport {
    const { own } = this.#agentOf(machine);
    const running = machine.spec === machine.file ? "committed" : "earlier";
    return {
      server: machine.as,
      generation: machine.applied.generation,
      digest: "committed",
      running,
      watch: own && forHeartbeat(own.watch),
    };
  }

  #agentOf(machine: Machine): Agent {
    if (this.#agents.get(machine)?.runId !== machine.runId) {
      this.#agents.set(machine, { runId: machine.runId, board: new Map() });
    }
    return this.#agents.get(machine)!;
  }
}

function keyOf({ incarnation, sequence }: Heartbeat): string {
  return `${incarnation} ${sequence}`;
}
