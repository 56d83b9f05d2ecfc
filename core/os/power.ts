/**
 * Powers off or reboots this machine. A command's success proves nothing: as long as this process runs, so does the
 * machine. So each method gets a share of the time, and then the next, more forceful one is tried.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { delay } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";

/** One method of powering off or rebooting the machine. */
export interface PowerStep {
  name: string;
  /** Throws on failure. The caller does not wait for a step that ignores its signal. */
  run(signal: AbortSignal): Promise<void>;
}

/** The time within which the last step must take the machine down before it counts as failed. */
const LAST_STEP_TIMEOUT_MS = 5_000;

/**
 * Runs the steps in sequence until one takes the machine down; the last begins `withinMs` from now at the latest. If a
 * step fails, the next begins immediately, and the remaining steps share its unused time. Throws if the machine is
 * still running after all of them.
 */
export async function runPowerSteps(action: string, steps: readonly PowerStep[], withinMs: number): Promise<never> {
  const untilMs = performance.now() + withinMs;
  const failures: string[] = [];
  for (const [index, step] of steps.entries()) {
    const after = steps.length - 1 - index;
    const shareMs = after === 0 ? LAST_STEP_TIMEOUT_MS : Math.max(0, untilMs - performance.now()) / after;
    failures.push(`(${index + 1}) ${step.name}: ${await failureOf(step, shareMs)}`);
  }
  throw new Fault(
    FAULT_CODES.internal,
    `the ${action} of this server failed. Baton tried these methods in turn: ${failures.join("; ")}`,
    {
      symptom: "safeguard-failed",
    },
  );
}

/** Runs one step. Returns why the machine is still up: immediately if the step failed, otherwise after `ms`. */
async function failureOf(step: PowerStep, ms: number): Promise<string> {
  const own = new AbortController();
  const timer = new AbortController();
  const failed = (async () => await step.run(own.signal))().then(
    // The step has succeeded; wait for the machine to go down.
    () => new Promise<never>(() => {}),
    (error: unknown) => error instanceof Error ? error.message : String(error),
  );
  try {
    return await Promise.race([
      failed,
      delay(ms, timer.signal).then(() => `the machine was still running after ${measured(ms)}`),
    ]);
  } finally {
    timer.abort();
    own.abort(new DOMException("timed out", "TimeoutError"));
  }
}
