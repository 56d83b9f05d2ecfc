import { withDeadline } from "../../core/base/deadline.ts";
import type { DeactivateContext } from "../../core/plugin/contract.ts";
import { persist } from "./retry.ts";

/** The time for EC2 to answer in a deactivation that the successor does not depend on, in milliseconds. */
const QUICK_MS = 5_000;
/** The same after the lease is lost, unless the emergency stop has less time. In milliseconds. */
const EMERGENCY_STOP_MS = 1_000;

/**
 * Takes `thing` off `place` in the cloud, and repeats `release` while EC2 has errors.
 *
 * The next carrier takes the thing in any case, and a server that has lost its route to EC2 must not be shut down for
 * that. So this ends after a short time, and logs what is left. Only if an operator stops the group, nobody takes it
 * over, and the whole deadline counts; `harmless` things may be left behind even then.
 */
export async function releaseInCloud(
  thing: string,
  place: string,
  context: DeactivateContext<unknown>,
  release: (signal: AbortSignal) => Promise<void>,
  harmless = false,
): Promise<void> {
  const { signal, reason, log } = context;
  const repeated = (within: AbortSignal) =>
    persist(`the release of ${thing} from ${place}`, { signal: within, log }, () => release(within));
  if (reason === "stop" && !harmless) return await repeated(signal);
  try {
    await withDeadline(signal, reason === "emergency-stop" ? EMERGENCY_STOP_MS : QUICK_MS, repeated);
  } catch (error) {
    // An emergency stop with a short stop time ends before EC2 has had its second, which is the same loss of the route.
    if (reason !== "emergency-stop") signal.throwIfAborted();
    const said = error instanceof Error ? error.message : String(error);
    log.warn(`${thing} could not be released from ${place}: ${said}; the next active server will take it over`);
  }
}
