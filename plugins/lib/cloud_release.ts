import { withDeadline } from "../../core/base/deadline.ts";
import type { DeactivateContext } from "../../core/plugin/contract.ts";
import { retryUntilDeadline } from "./retry.ts";

/** The time limit for a release that the next active server does not depend on. */
const RELEASE_TIMEOUT_MS = 5_000;
/** The time limit in self-fencing, after the lease is lost, unless the stop's own deadline is earlier. */
const SELF_FENCING_TIMEOUT_MS = 1_000;

/**
 * Releases `resource` (such as an Elastic IP or a volume) from `holder` in AWS during a deactivation, and retries
 * `release` while EC2 fails.
 *
 * The next active server takes the resource over in any case, and a server that has lost its route to EC2 must not be
 * shut down for that. So this gives up after a short time, and logs what is left. The exception is a stop by an
 * operator: no server takes over then, so the whole deadline is used and a failure is thrown, unless a leftover is
 * `harmless`.
 */
export async function releaseInCloud(
  resource: string,
  holder: string,
  context: DeactivateContext<unknown>,
  release: (signal: AbortSignal) => Promise<void>,
  harmless = false,
): Promise<void> {
  const { signal, reason, log } = context;
  const releaseWithRetries = (within: AbortSignal) =>
    retryUntilDeadline(`the release of ${resource} from ${holder}`, { signal: within, log }, () => release(within));
  if (reason === "stop" && !harmless) return await releaseWithRetries(signal);
  try {
    await withDeadline(
      signal,
      reason === "emergency-stop" ? SELF_FENCING_TIMEOUT_MS : RELEASE_TIMEOUT_MS,
      releaseWithRetries,
    );
  } catch (error) {
    // In self-fencing, a short stop time may expire before the timeout above. That too only means that EC2 is
    // unreachable.
    if (reason !== "emergency-stop") signal.throwIfAborted();
    const detail = error instanceof Error ? error.message : String(error);
    log.warn(`${resource} could not be released from ${holder}: ${detail}; the next active server will take it over`);
  }
}
