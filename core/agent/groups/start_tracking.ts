/**
 * Finds out whether Baton can track all processes that the start of a resource leaves. If it can't, the group can't be
 * killed or paused at once, so the dead man's switch is told, and the engine shortens the lease.
 *
 * @module
 */
import { bounded } from "../../base/deadline.ts";
import { type TrackingGap, trackingGapAfter } from "../../cluster/stopping/process_tracking.ts";
import { isKilledAtOnce } from "../../cluster/stopping/stop_plan.ts";
import type { ResourceConfig } from "../../config/config.ts";
import type { LocalGroup } from "./local_group.ts";

/** The timeout for listing the processes of a resource that has started. */
const PROCESS_SCAN_TIMEOUT_MS = 15_000;
/** The timeout for preparing to pause or kill a service, which may include a reload of systemd. */
const FENCE_REFRESH_TIMEOUT_MS = 30_000;

/** Watches the starts of one group's resources. */
export class StartTracking {
  /** The resources whose starts this agent has watched. */
  readonly #started = new Set<string>();
  /** The resources that were missing at the adoption, and have had no process since. */
  readonly #expectedStarts = new Set<string>();

  constructor(private readonly group: LocalGroup) {}

  /**
   * Prepares process tracking before a resource starts. Returns a function to call after the start, which reports to
   * the switch and the engine whether Baton can track all processes that the start has left. Neither ever rejects.
   */
  async watchStart(resource: ResourceConfig, signal: AbortSignal, isUp = false): Promise<() => Promise<void>> {
    const { fencedBy, programs } = this.group.stops.planned(resource);
    this.group.fences.starting(resource);
    this.group.policies.allow();
    if (fencedBy !== "processes" && !programs) return () => Promise.resolve();
    const fence = this.group.fences.of(resource);
    // A failed refresh is reported when the fence is used.
    const refresh = (stage: "starting" | "running") =>
      fence && bounded(signal, FENCE_REFRESH_TIMEOUT_MS, (within) => fence.refresh(stage, within), 0).catch(() => {});
    const isUnit = this.group.processes.isUnit(resource);
    const informsSwitch = isUnit || this.group.switch.needsProcessScan(resource);
    const unknown = { all: [], clients: [], outside: undefined };
    if (informsSwitch) this.group.switch.started(resource, trackingGapAfter(unknown));
    if (!isUp) await refresh("starting");
    const inspectProcesses = isUnit || programs
      ? await bounded(signal, PROCESS_SCAN_TIMEOUT_MS, () => this.group.processes.watchStart(resource, signal, isUp), 0)
        .catch(() => () => Promise.resolve(unknown))
      : undefined;
    return async () => {
      this.#started.add(resource.name);
      await refresh("running");
      const found = inspectProcesses &&
        trackingGapAfter(await bounded(signal, PROCESS_SCAN_TIMEOUT_MS, inspectProcesses, 0).catch(() => unknown));
      // A service that starts on demand may have no process yet, which is not a tracking gap.
      const isIdle = found?.kind === "no-member" && fence?.startsOnDemand && fence.unpausable === undefined;
      const trackingGap = isIdle ? undefined : found;
      if (informsSwitch) this.group.switch.started(resource, trackingGap);
      if (!isUp || fencedBy !== "processes" || trackingGap?.kind !== "no-member") {
        this.#expectedStarts.delete(resource.name);
      }
      if (signal.aborted) return;
      this.group.fences.started(resource, trackingGap);
      // A lease is shortened for good, so a service that is down is judged by its start.
      if (this.#expectedStarts.has(resource.name)) return;
      if (fencedBy === "processes") this.shortenLeaseIfNeeded(resource, trackingGap);
    };
  }

  /** Finds the processes of the resources that an earlier agent has started. */
  async watchRunning(signal: AbortSignal): Promise<void> {
    for (const resource of this.group.resources) {
      if (!this.#started.has(resource.name)) await (await this.watchStart(resource, signal, true))();
    }
  }

  /** Notes which resources of the adopted group are not running, and so will be started after the thaw. */
  expectStarts(resources: readonly ResourceConfig[]): void {
    for (const { name } of resources) this.#expectedStarts.add(name);
  }

  /** Shortens the lease for each of those resources that had no process at the thaw, and was not started after all. */
  endExpectedStarts(): void {
    for (const resource of this.group.resources) {
      if (!this.#started.has(resource.name) || !this.#expectedStarts.delete(resource.name)) continue;
      this.shortenLeaseIfNeeded(resource, { kind: "no-member" });
    }
  }

  /**
   * A group that can be killed or paused at once gets a longer lease in place of stop time. Gives that lease up if a
   * service turns out to need the stop time after all.
   */
  shortenLeaseIfNeeded(resource: ResourceConfig, knownGap: TrackingGap | undefined): void {
    const { killsFirst, stopTimeMs } = this.group.timing();
    // Only addresses and services have commands that kill them at once. Other groups need a fence to keep the long
    // lease.
    const why = this.group.plan().every((one) => isKilledAtOnce(one) && !one.programs)
      ? undefined
      : this.group.fences.obstacle(resource);
    const trackingGap = knownGap ?? (why === undefined ? undefined : { kind: "unpausable", why } as const);
    if (!trackingGap || !killsFirst || stopTimeMs) return;
    this.group.extras.report?.({
      kind: "lease-shortened",
      group: this.group.name,
      resource: resource.name,
      blindness: trackingGap,
    });
    this.group.answer({ type: "unseen", group: this.group.name });
  }
}
