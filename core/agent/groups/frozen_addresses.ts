/**
 * Restores the addresses that disappear from the network interfaces while their group is frozen here, as when a network
 * manager restarts. No monitor recovers a frozen group, so its clients would otherwise wait for the thaw.
 *
 * ## Why no other server has the address
 *
 * 1. This runs only under a pin that was confirmed during this boot, while the group was up here
 *    (`core/cluster/freeze/pins.ts`). It is aborted in the engine step that ends the freeze.
 * 2. A restore counts as a start in flight, so a stop that overlaps with it is repeated afterwards (`group_stops.ts`).
 * 3. It changes nothing in the cloud. An operator may have moved a floating address by hand, so that is probed first.
 *
 * @module
 */
import { bounded, elapsed } from "../../base/deadline.ts";
import type { RepairJournalEvents } from "../../cluster/reasons/repair.ts";
import { isLocalAddress } from "../../cluster/stopping/stop_plan.ts";
import type { ResourceConfig } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { traitsOf } from "../../plugin/stop_plan.ts";
import { failureDetailsOf } from "../fault_text.ts";

/** The longest time between two checks, for removals that the system does not report. */
const POLL_INTERVAL_MS = 5_000;
/** The delay after a removal, in which the network manager configures the interface. It doubles with each failure. */
const SETTLE_MS = 250;
const LIST_TIMEOUT_MS = 10_000;

/** The parts of the agent that the watch of an address uses. */
export interface FrozenAddressParts {
  os: Pick<Os, "nics" | "addressRemovals">;
  server: string;
  /** Returns whether an operator has suspended the address's monitor. */
  isSuspended(): boolean;
  restore(): Promise<void>;
  /** Reports a restore, or one that keeps failing. */
  report(result: Partial<Pick<RepairJournalEvents["address-not-restored"], "failure">>): void;
}

/** Keeps a resource on this server until `signal` aborts, if it is a local address. */
export async function keepAddress(
  resource: ResourceConfig,
  { os, server, isSuspended, restore, report }: FrozenAddressParts,
  signal: AbortSignal,
): Promise<void> {
  const traits = traitsOf(resource, server);
  if (!isLocalAddress(traits) || traits.occupies?.kind !== "address") return;
  const ip = traits.occupies.name;
  let removed = new AbortController();
  const followRemovals = async (): Promise<void> => {
    for await (const _ of os.addressRemovals?.(ip, signal) ?? []) removed.abort();
  };
  const check = async (): Promise<void> => {
    // An optional resource may have failed to start.
    let wasUp = resource.activateFinalAction !== "continue";
    for (let retryMs = SETTLE_MS; !signal.aborted;) {
      removed = new AbortController();
      try {
        const nics = await bounded(signal, LIST_TIMEOUT_MS, (within) => os.nics(within));
        if (nics.some(({ addresses }) => addresses.some((address) => address.ip === ip))) wasUp = true;
        else if (wasUp && !isSuspended()) {
          await restore();
          report({});
        }
        retryMs = SETTLE_MS;
        await elapsed(POLL_INTERVAL_MS, AbortSignal.any([signal, removed.signal]));
      } catch (error) {
        const isLasting = retryMs < POLL_INTERVAL_MS && 2 * retryMs >= POLL_INTERVAL_MS;
        if (isLasting && !signal.aborted) report({ failure: failureDetailsOf(error) });
        retryMs = Math.min(2 * retryMs, POLL_INTERVAL_MS);
      }
      await elapsed(retryMs, signal);
    }
  };
  await Promise.all([followRemovals(), check()]);
}
