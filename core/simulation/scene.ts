/**
 * The interfaces through which the parts of a simulated world see it and its servers. `World` and `Machine` contain
 * these parts, so the parts can't import them.
 *
 * @module
 */
import type { Engine } from "../cluster/engine.ts";
import type { Event, Output } from "../cluster/events.ts";
import type { DurableState } from "../cluster/votes/durable.ts";
import type { Preexisting } from "../cluster/groups/adoption.ts";
import type { ClusterSpec } from "../cluster/spec.ts";
import type { Conditions } from "./conditions.ts";
import type { Streams } from "./random.ts";

/** A server as the network, the stores and the cloud see it. */
export interface Server {
  /** The groups of which a copy runs since before the installation. */
  readonly preexisting: Map<string, Preexisting>;
  readonly name: string;
  /** The name that its agent uses. */
  readonly as: string;
  /** True if it has the name of another server. */
  readonly poses: boolean;
  /** Changes when the process starts and when it ends, so that answers to an earlier process reach nobody. */
  readonly life: number;
  /** The key that its agent runs with. */
  readonly key: number;
  /** The newest cluster version of its agent. */
  readonly speaks: number;
  readonly engine: Engine | null;
  readonly running: boolean;
  readonly paused: boolean;
  /** True while the agent writes to its disk. */
  readonly writes: boolean;
  /** The remaining time for which it will not run, in milliseconds. */
  readonly pausedForMs: number;
  readonly pausedUntilMs: number;
  readonly retired: boolean;
  readonly powered: boolean;
  readonly clockMs: number;
  /** The file that it runs with. */
  readonly spec: ClusterSpec;
  /** The configuration that it has committed. */
  readonly file: ClusterSpec;
  readonly manners: Conditions;
  /** Monitors that the engine has started. */
  readonly monitors: ReadonlySet<string>;
  /** The rate of its clock in true time. */
  readonly rate: number;
  /** True if the whole machine stands still, and not only its agent. */
  readonly asleep: boolean;
  /** True if its agent is started with `--no-power`. */
  readonly noPower: boolean;
  /** True if its agent is of 0.2.0, the last release without pauses. */
  readonly isPrevious: boolean;
  readonly boots: number;
  /** The true time for which the machine has not stood still. */
  readonly uptimeMs: number;
  /** Returns whether something of the group is up here, fenced or not. */
  active(group: string): boolean;
  /** Returns whether something of the group can act here. That includes processes that have outlived its stop. */
  acts(group: string): boolean;
  /** Returns all resources that can act here. */
  resources(): Iterable<[resource: string, group: string]>;
  /** The place of the witness that it asks. */
  readonly place: number;
  /** Returns whether a verdict of the monitor waits for the agent. Its next check begins only afterwards. */
  holdsVerdict(monitor: string): boolean;
  /** Returns whether an event of this type waits for the agent. */
  holdsEvent(type: Event["type"]): boolean;
  /** Returns whether the resource is up here. */
  carries(group: string, resource: string): boolean;
  /** Returns whether the group has a dead man's switch, if it is up. */
  guarded(group: string): boolean;
  /** The state of its agent on the disk; null if there is nothing, or if it was lost. */
  readonly disk: DurableState | null;
  /** Passes an event to the engine and carries out the result. */
  deliver(event: Event): Output | undefined;
  /** Runs something when this machine has run for `ms`. */
  after(ms: number, run: () => void): void;
  /** Boots the machine if necessary and starts the agent. */
  start(): void;
  /** Turns the power of the machine off. */
  crash(): void;
}

/** The world as its parts see it. */
export interface Scene {
  readonly nowMs: number;
  readonly spec: ClusterSpec;
  readonly machines: readonly Server[];
  /** The source of all random numbers. */
  readonly streams: Streams;
  /** Runs something when `ms` of true time have passed. */
  after(ms: number, run: () => void): void;
  /** Reports something that happened to a machine and that no engine reports. */
  note(machine: Server, text: string): void;
  restartLater(machine: Server): void;
}
