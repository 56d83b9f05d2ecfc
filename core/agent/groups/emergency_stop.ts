/**
 * The emergency stop of one group: it takes everything down within a budget, by force in the end. The head of
 * `core/cluster/stopping/stop_budget.ts` explains the parts of the budget.
 *
 * @module
 */
import { emergencyStopBudget, type StopTiming } from "../../cluster/stopping/stop_budget.ts";
import type { ResourceConfig } from "../../config/config.ts";
import { atMost } from "../../base/deadline.ts";

/** The group's side of an emergency stop. */
export interface EmergencyStopWork {
  /** The resources, in the order in which they are taken down. */
  resources: readonly ResourceConfig[];
  /** Resolves with the end of the former order, which was told to end. */
  before: Promise<unknown>;
  /** Takes a resource down. Throws after `timeoutMs`, or `graceMs` later if the plugin does not notice that. */
  deactivate(resource: ResourceConfig, timeoutMs: number, graceMs: number): Promise<void>;
  /** Waits for the members of a resource that has stopped, for at most `ms`. */
  awaitMembers(resource: ResourceConfig, ms: number): Promise<unknown>;
  /** Ends by force all processes of the group, and these resources. Throws if something is left after `timeoutMs`. */
  kill(failed: readonly ResourceConfig[], timeoutMs: number, graceMs: number): Promise<void>;
  /** Returns the message of an error. */
  message(error: unknown): string;
}

/**
 * Stops the group within `budgetMs` from `startedMs` (of `performance.now()`). Resolves with a sentence for everything
 * that is left.
 */
export async function emergencyStop(
  work: EmergencyStopWork,
  budgetMs: number,
  startedMs: number,
  timing: StopTiming,
): Promise<string[]> {
  const { stopTimeMs = 0, killsFirst = false } = timing;
  const { addressesMs, stopsMs, killMs, againMs, graceMs } = emergencyStopBudget(budgetMs, timing);
  const stopsUntilMs = startedMs + addressesMs + stopsMs + stopTimeMs;
  const killUntilMs = stopsUntilMs + killMs;
  const againUntilMs = killUntilMs + againMs;
  const asksFirst = !killsFirst || stopTimeMs > 0;
  const failures = new Map<ResourceConfig, string>();
  const failed = () => work.resources.filter((resource) => failures.has(resource));
  /** Takes one resource down within `ms`. If it has no time, it reports nothing new. */
  const down = async (resource: ResourceConfig, ms: number) => {
    const partMs = ms - graceMs;
    try {
      if (partMs <= 0) throw new Error("no time was left for it");
      await work.deactivate(resource, partMs, graceMs);
      failures.delete(resource);
    } catch (error) {
      if (partMs > 0 || !failures.has(resource)) failures.set(resource, work.message(error));
    }
  };
  /** Takes them down in turn. Each may use all that is left but the shares of the others, which divide `sharedMs`. */
  const allDown = async (resources: readonly ResourceConfig[], untilMs: number, sharedMs: number, patient = false) => {
    for (const [index, resource] of resources.entries()) {
      const [leftMs, others] = [untilMs - performance.now(), resources.length - index - 1];
      const endMs = untilMs - others * Math.min(leftMs / (others + 1), sharedMs / resources.length);
      await down(resource, endMs - performance.now());
      if (patient && !failures.has(resource)) await work.awaitMembers(resource, endMs - performance.now() - graceMs);
    }
  };
  const together = (resources: readonly ResourceConfig[], untilMs: number) =>
    Promise.all(resources.map((resource) => down(resource, untilMs - performance.now())));

  const addressesUntilMs = !killsFirst ? stopsUntilMs : asksFirst ? killUntilMs : againUntilMs;
  const addresses = together(work.resources.filter(isAddress), addressesUntilMs);
  const others = work.resources.filter((resource) => !isAddress(resource));
  if (asksFirst) {
    // An address that needs an API to go must not keep a service alive that clients still reach through it.
    await atMost(addressesMs, Promise.all([addresses, work.before]));
    await allDown(others, stopsUntilMs, stopTimeMs > 0 ? stopsMs : Infinity, stopTimeMs > 0);
  } else for (const resource of others) failures.set(resource, "no time was left for it");
  let running: string | undefined;
  try {
    await work.kill(failed(), Math.max(1, killUntilMs - performance.now() - graceMs), graceMs);
  } catch (error) {
    running = work.message(error);
  }
  await Promise.all([
    addresses.then(() => together(failed().filter(isAddress), againUntilMs)),
    allDown(failed().filter((resource) => !isAddress(resource)), againUntilMs, killsFirst ? 0 : Infinity),
  ]);
  const left = [...failures].map(([{ name }, text]) => `${name}: ${text}`);
  return running === undefined ? left : [...left, running];
}

function isAddress({ plugin }: ResourceConfig): boolean {
  return plugin.address ?? false;
}
