/**
 * Makes sure that nothing of a group is left on this server: the startup cleanup, and the search for leftover processes
 * whenever the group has gone down.
 *
 * @module
 */
import { type CleanupFailure, evaluateCleanup, STARTUP_CLEANUP_TIMEOUT_MS } from "./cleanup_failures.ts";
import { CleanupQueue } from "./cleanup_queue.ts";
import { leftoversOf } from "./leftover_processes.ts";
import type { LocalGroup } from "./local_group.ts";
import { ScanBarrier } from "./scan_barrier.ts";

/** The cleanups of one group. */
export class GroupCleanup {
  /** The resources whose stop command fails when nothing is running, once that has been logged. */
  readonly #ignoredStopFailures = new Set<string>();
  /** The background search for leftover processes of a group that is down. */
  #leftoverSearch: Promise<void> = Promise.resolve();

  constructor(private readonly group: LocalGroup) {}

  /**
   * Stops what a previous agent may have left running. `mayBeUp`: there is no evidence that the group has been down
   * here since it was last up.
   */
  async atStartup(signal: AbortSignal, mayBeUp: boolean): Promise<CleanupFailure | undefined> {
    const resources = this.group.plan().map((one) => ({
      ...one,
      timeoutMs: Math.min(one.timeoutMs, STARTUP_CLEANUP_TIMEOUT_MS),
    }));
    const { scanBarrier = new ScanBarrier(), startupCleanupQueue = new CleanupQueue() } = this.group.extras;
    const order = { mode: "sweep", reason: "sweep", resources, awaitSharedScan: () => scanBarrier.arrive() } as const;
    const stopFailures = await startupCleanupQueue.run(
      () => scanBarrier.during(() => this.group.stops.run(order, signal)),
      mayBeUp,
    );
    return await evaluateCleanup(stopFailures, {
      resources: this.group.resources,
      server: this.group.contexts.server,
      processes: this.group.processes,
      mayBeUp,
      context: (resource, within) => this.group.context(resource, within),
      reportIgnored: ({ name: resource }, message) => {
        const journalEvent = { kind: "stop-excused", group: this.group.name, resource, message } as const;
        if (!this.#ignoredStopFailures.has(resource)) this.group.extras.report?.(journalEvent);
        this.#ignoredStopFailures.add(resource);
      },
    }, signal);
  }

  /**
   * Removes the cgroups of a group that is down, and searches for processes that no resource's stop has terminated. The
   * search ends with `signal`, because the processes of a later order are not leftovers.
   */
  searchForLeftovers(signal: AbortSignal): void {
    const { mark, report } = this.group.extras;
    if (mark === undefined) return;
    const released = { group: this.group.name, server: this.group.contexts.server, mark };
    this.#leftoverSearch = this.#leftoverSearch.then(async () => {
      await this.group.processes.removeCgroups();
      if (
        this.group.resources.some((resource) =>
          resource.keepsLeftovers || this.group.processes.canHaveProcesses(resource)
        )
      ) return;
      const leftovers = await leftoversOf(released, this.group.contexts.os, signal);
      if (leftovers !== null) report?.(leftovers);
    });
  }

  /** Resolves when the searches that have begun so far have ended. */
  ended(): Promise<void> {
    return this.#leftoverSearch;
  }
}
