/**
 * One group on this server, as everything that starts or stops it sees it: its configuration, the resources that are
 * known to be down, and the helpers that starts and stops share. `group_orders.ts` decides which work runs when.
 *
 * @module
 */
import { defined } from "../../base/defined.ts";
import type { Event } from "../../cluster/events.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { StopTiming } from "../../cluster/stopping/stop_budget.ts";
import { inStopOrder, type PlannedResource } from "../../cluster/stopping/stop_plan.ts";
import type { GroupConfig, ResourceConfig } from "../../config/config.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import type { Contexts } from "../contexts.ts";
import type { Watchdog } from "../power/watchdog.ts";
import type { CleanupQueue } from "./cleanup_queue.ts";
import { GroupSwitch, type SwitchExtras } from "./dead_mans_switch.ts";
import type { FrozenDefinitions } from "./frozen_definitions.ts";
import { GroupFences } from "./group_fences.ts";
import { GroupProcesses } from "./group_processes.ts";
import { GroupStops } from "./group_stops.ts";
import { InFlightStarts, RunningStops } from "./in_flight.ts";
import { withMark } from "./leftover_processes.ts";
import { Overlaps } from "./overlaps.ts";
import type { ScanBarrier } from "./scan_barrier.ts";
import { StartPolicies } from "./start_policies.ts";

/** The optional dependencies of `GroupOrders`. */
export interface GroupOrdersExtras extends SwitchExtras {
  /** Records the definition of a frozen group, for the next agent. */
  frozen?: Pick<FrozenDefinitions, "save" | "forget">;
  /** Resets the machine if the agent stops checking the lease. */
  watchdog?: Watchdog;
  /** Returns whether a monitor has scripts, which may leave processes that can't be paused. */
  hasRecoveryScripts?(): boolean;
  /** Returns whether another server waits for the group. */
  isAwaited?(): boolean;
  /** Returns the reason for the group's current stop. */
  why?(): Why | undefined;
  /** Returns the `performance.now()` value beyond which no stop is extended. */
  latestStopMs?(): number;
  /** Returns how many resources stay up during the current restart. */
  staysUp?(): number;
  /** Returns the port of a resource's check, if that check may pass before the start has ended. */
  readyPort?(resource: ResourceConfig): number | undefined;
  /** Returns whether the resource's unfinished start may outlast its timeout. */
  mayExtendStart?(resource: string): boolean;
  /** Lets the startup cleanups of all groups share one process scan. */
  scanBarrier?: ScanBarrier;
  startupCleanupQueue?: CleanupQueue;
}

/** The state that the starts and stops of one group share. */
export class LocalGroup {
  readonly switch: GroupSwitch;
  readonly inFlightStarts = new InFlightStarts();
  readonly overlaps = new Overlaps(() => this.contexts.cloudCalls.isQuiet(this.name));
  readonly processes: GroupProcesses;
  readonly runningStops = new RunningStops();
  readonly fences: GroupFences;
  readonly policies: StartPolicies;
  readonly stops: GroupStops;
  /** The resources that are known to be down. */
  readonly down = new Set<string>();
  /** The services that a restart has stopped and not yet started, and whose related units may still run. */
  readonly halfStopped = new Set<string>();
  /** The resources that this agent has started or stopped. */
  readonly #handled = new Set<string>();

  constructor(
    public config: GroupConfig,
    readonly contexts: Contexts,
    /** Returns the group's timing under its current lease. */
    readonly timing: () => StopTiming,
    /** Reports an event to the engine. */
    readonly answer: (event: Event) => void,
    readonly extras: GroupOrdersExtras,
  ) {
    this.switch = new GroupSwitch(config, contexts, timing, extras);
    this.processes = new GroupProcesses(() => this.config, {
      os: contexts.os,
      server: contexts.server,
      mark: extras.mark,
      report: (journalEvent) => extras.report?.(journalEvent),
    });
    this.fences = new GroupFences(() => this.config, contexts.os, contexts.server, extras.mark);
    this.policies = new StartPolicies(() => this.config, contexts.os, contexts.server);
    this.stops = new GroupStops({
      group: () => this.config,
      contexts,
      context: (resource, signal) => this.context(resource, signal),
      mark: extras.mark,
      processes: this.processes,
      fences: this.fences,
      policies: this.policies,
      starts: this.inFlightStarts,
      running: this.runningStops,
      hasRecoveryScripts: () => extras.hasRecoveryScripts?.() ?? false,
      switchFiring: () => this.switch.firing,
    });
  }

  get name(): string {
    return this.config.name;
  }

  get resources(): GroupConfig["resources"] {
    return this.config.resources;
  }

  /**
   * True if the group is configured for this server. On other servers its resources have no options, so they can't be
   * started or stopped there, and never were.
   */
  get mayRunHere(): boolean {
    return this.config.servers.includes(this.contexts.server);
  }

  resource(name: string): ResourceConfig {
    return this.resources.find((resource) => resource.name === name)!;
  }

  /** Returns all resources in stop order. The stop of one that is known to be down may fail. */
  plan(): PlannedResource[] {
    return inStopOrder(
      this.resources.map((one) => ({ ...this.stops.planned(one), excused: this.down.has(one.name) })),
    );
  }

  /**
   * Returns the context of a plugin call. Every process that the call starts is tagged with the group's `mark` and the
   * resource's name, so that it can be found later.
   */
  context(resource: ResourceConfig, signal: AbortSignal): PluginContext {
    const subject = {
      name: resource.name,
      options: resource.options,
      group: this.name,
      servers: this.config.servers,
      deactivateTimeoutMs: resource.deactivateTimeoutMs,
      keepsLeftovers: resource.keepsLeftovers,
    };
    const cloudAddress = this.contexts.cloudAddressOf?.(resource);
    const context = { ...this.contexts.of(subject, signal), ...defined({ cloudAddress }) };
    const { mark } = this.extras;
    return mark === undefined
      ? context
      : withMark(context, mark, this.processes.canHaveProcesses(resource) ? resource.name : undefined);
  }

  /** Applies new options to the same resources. Only for a group that is down. */
  change(group: GroupConfig): void {
    this.config = group;
    if (group.resources.every(({ name }) => this.down.has(name))) this.policies.renew();
    this.switch.change(group);
  }

  /** Returns whether this agent has started or stopped a resource. */
  hasHandled(resource: string): boolean {
    return this.#handled.has(resource);
  }

  /** Notes that a resource is down, or may be up. Resolves when the switch knows. */
  setDown(resource: string, isDown: boolean): Promise<void> {
    this.#handled.add(resource);
    this.halfStopped.delete(resource);
    if (isDown) this.down.add(resource);
    else this.down.delete(resource);
    return this.switch.setResourceDown(resource, isDown);
  }

  async setAllDown(isDown: boolean): Promise<void> {
    await Promise.all(this.resources.map(({ name }) => this.setDown(name, isDown)));
  }
}
