/**
 * Repeats changes in a cloud until their deadline, so that a second of errors there delays an activation by a second,
 * and does not make it start all over.
 *
 * @module
 */
import { isHopeless } from "../../core/aws/failure.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { pause } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";

/** The first and the longest pause between two attempts, in milliseconds; the pause doubles each time. */
const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 2_000;

/** The part of the context that retries need. */
type Trying = Pick<PluginContext, "signal" | "log">;

/**
 * Waits before attempt number `round` (the second has number 1): between half and the whole of a doubling time, so that
 * servers don't retry in step.
 */
export function growingPause(round: number, signal: AbortSignal): Promise<void> {
  const ms = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(round - 1, 8));
  return pause(ms * (0.5 + Math.random() / 2), signal);
}

/**
 * Runs `attempt`, which must be idempotent, until it succeeds. Ends at once for failures that a retry does not change
 * (denied, not found, full). At the deadline of `signal` throws a `Fault` with the latest failure. `what` names the
 * change in messages.
 */
export async function persist<T>(what: string, { signal, log }: Trying, attempt: () => Promise<T>): Promise<T> {
  let latest: Fault | undefined;
  for (let round = 1;; round++) {
    try {
      return await attempt();
    } catch (error) {
      if (signal.aborted) throw tooLate(what, error, latest, signal);
      if (isHopeless(error)) throw error;
      const fault = error as Fault;
      if (said(fault) !== said(latest)) log.warn(`retrying ${what}: ${fault.message}`);
      latest = fault;
    }
    try {
      await growingPause(round, signal);
    } catch (error) {
      throw tooLate(what, error, latest, signal);
    }
  }
}

/**
 * Makes `change` until `seen` finds it done. When the answer was lost, it first checks whether the change was made.
 * When a read does not show the change, it repeats it, because a late call of the former carrier may have undone it. A
 * failed read says nothing, and is repeated.
 */
export async function persistUntilSeen(
  what: string,
  trying: Trying,
  change: () => Promise<void>,
  seen: () => Promise<boolean>,
): Promise<void> {
  let due = true;
  await persist(what, trying, async () => {
    let failure: unknown;
    if (due) {
      try {
        await change();
        due = false;
      } catch (error) {
        if (trying.signal.aborted || isHopeless(error)) throw error;
        failure = error;
      }
    }
    if (await seen()) return;
    due = true;
    const message = "EC2 does not show the change yet";
    throw failure ?? new Fault(FAULT_CODES.timeout, message, { symptom: "too-early", uncertain: true });
  });
}

/** Without the id of the request, which differs each time. */
function said(fault: Fault | undefined): string | undefined {
  return fault?.message.replace(/, request [\w-]+/g, "");
}

function tooLate(what: string, error: unknown, latest: Fault | undefined, signal: AbortSignal): Fault {
  // The error at the deadline is often only the abort itself.
  const last = latest ?? (error instanceof Fault ? error : undefined);
  const why = last?.message ?? (error instanceof Error ? error.message : String(error));
  return new Fault(last?.code ?? FAULT_CODES.timeout, `${why} (Baton retried ${what} until the timeout)`, {
    symptom: last === undefined ? "endpoint-silent" : last.symptom,
    uncertain: true,
    cause: signal.reason,
    ...(last?.remedy ? { remedy: last.remedy } : {}),
  });
}
