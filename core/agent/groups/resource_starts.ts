/**
 * Starts the resources of one group, and does the work that can be done ahead of a start. The dead man's switch and the
 * watchdog guard the group before an ordered start begins.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import { defined } from "../../base/defined.ts";
import { confirmStart } from "../../base/stalls.ts";
import type { Command, Failure } from "../../cluster/events.ts";
import type { Unprepared } from "../../cluster/reasons/journal_events.ts";
import type { ResourceConfig } from "../../config/config.ts";
import { firstPreactivated } from "../../config/spec.ts";
import { activatingFor } from "../../os/programs.ts";
import type { ListenerWatch } from "../../os/service_control.ts";
import { activateContext } from "../../plugin/context.ts";
import type { ActivateContext } from "../../plugin/contract.ts";
import { failureOf } from "../fault_text.ts";
import type { LocalGroup } from "./local_group.ts";
import { type UnfinishedStart, withExtensibleTimeout } from "./overlaps.ts";
import type { StartTracking } from "./start_tracking.ts";

type Activation = Extract<Command, { do: "activate" }>;

/** Starts the resources of one group. */
export class ResourceStarts {
  constructor(private readonly group: LocalGroup, private readonly tracking: StartTracking) {}

  /** Executes an order. Resolves with its failure, or early with the rest of a start whose service already listens. */
  start(order: Activation, signal: AbortSignal): Promise<Failure | UnfinishedStart | undefined> {
    const resource = this.group.resource(order.resource);
    const port = this.group.extras.readyPort?.(resource);
    return port === undefined
      ? this.#activate(resource, order, signal)
      : this.group.overlaps.start(signal, (own, notify) => this.#activate(resource, order, own, { port, notify }));
  }

  async #activate(
    resource: ResourceConfig,
    { cause, epoch, granted = epoch, lost, discards, preactivates = [], isKept }: Activation,
    signal: AbortSignal,
    listening?: ListenerWatch,
  ): Promise<Failure | undefined> {
    const recordDuration = this.group.contexts.times.measure(resource.name, "startMs");
    try {
      signal.throwIfAborted();
      for (const address of preactivates.map((name) => this.group.resource(name))) {
        this.group.overlaps.preactivate(
          address.name,
          (own) => address.plugin.preactivate!(this.group.context(address, own)),
        );
      }
      const start = async (within: AbortSignal): Promise<() => Promise<void>> => {
        await this.group.inFlightStarts.ended(resource.name, within);
        await this.group.switch.arm(within);
        await this.group.extras.watchdog?.hold(this.group.name, within);
        const inspectProcesses = await this.tracking.watchStart(resource, signal);
        await this.group.setDown(resource.name, false);
        // An order that came too late must not begin.
        confirmStart(within);
        const context = this.group.contexts.starts.capturing(resource.name, this.group.context(resource, within));
        const reason = cause === "stop" || cause === "emergency-stop" ? "start" : cause;
        const own: ActivateContext = {
          ...activateContext(context, reason, granted, lost, discards),
          ...defined({ isKept, listening }),
          preactivated: this.group.overlaps.take(resource.name, within),
          afterwards: (work) => within.aborted || this.group.overlaps.afterwards(work),
        };
        const work = activatingFor(this.group.extras.mark, async () => await resource.plugin.activate(own));
        this.group.inFlightStarts.track(resource.name, work);
        await work;
        return inspectProcesses;
      };
      const mayExtend = (): boolean => this.group.extras.mayExtendStart?.(resource.name) ?? false;
      const inspectProcesses = listening
        ? await withExtensibleTimeout(signal, resource.activateTimeoutMs, mayExtend, start)
        : await bounded(signal, resource.activateTimeoutMs, start);
      recordDuration();
      await inspectProcesses();
      return undefined;
    } catch (error) {
      return failureOf(error);
    }
  }

  /** Puts an address of the frozen group back on its interface; `frozen_addresses.ts` has the proof. */
  async restoreAddress(resource: ResourceConfig, epoch: number, signal: AbortSignal): Promise<void> {
    const { name, plugin, activateTimeoutMs } = resource;
    await bounded(signal, activateTimeoutMs, async (within) => {
      await this.group.inFlightStarts.ended(name, within);
      const context = this.group.context(resource, within);
      if (this.group.stops.planned(resource).fencedBy === "address" && await plugin.preactivate?.(context) === false) {
        throw new Error("its network interface has no link, or another machine uses the address");
      }
      within.throwIfAborted();
      const own: ActivateContext = { ...activateContext(context, "recover", epoch), isKept: true };
      const work = activatingFor(this.group.extras.mark, async () => await plugin.activate(own));
      this.group.inFlightStarts.track(name, work);
      await work;
    });
  }

  /** Loads what the resources need, so that a failover need not wait for it. Failures are only reported. */
  async prepare(signal: AbortSignal, reportUnprepared: (failed: Unprepared) => void): Promise<void> {
    if (!this.group.mayRunHere) return;
    for (const resource of this.group.resources) {
      if (!resource.plugin.prepare) continue;
      try {
        await bounded(
          signal,
          resource.activateTimeoutMs,
          (within) => resource.plugin.prepare!(this.group.context(resource, within)),
        );
      } catch (error) {
        if (!signal.aborted) reportUnprepared({ name: resource.name, failure: failureOf(error) });
      }
    }
  }

  /**
   * Called while another server hands the group over to this one. Probes early whether the addresses that it has just
   * removed are free. Addresses that need a route are skipped, because changing a route requires the lease.
   */
  probeEarly(): void {
    for (const address of firstPreactivated(this.group.config)) {
      if (this.group.stops.planned(address).fencedBy !== "address") continue;
      this.group.overlaps.probeEarly(
        address.name,
        (own) => address.plugin.preactivate!(this.group.context(address, own)),
      );
    }
  }
}
