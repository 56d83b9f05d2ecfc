/**
 * Turns off or reboots this machine. A command that reports success has only promised it: as long as this process runs,
 * so does the machine. So each way gets a share of the time, and then the next, harsher one is tried.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { pause } from "../base/deadline.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";

/** One way to end the machine. */
export interface PowerStep {
  name: string;
  /** Throws when it fails. Its signal asks it to end; it is not waited for when it ignores that. */
  take(signal: AbortSignal): Promise<void>;
}

/** The time in which the last way has to end the machine before it counts as failed, in milliseconds. */
const LAST_MS = 5_000;

/**
 * Takes the steps in order until one ends the machine; the last begins `withinMs` from now at the latest. After a step
 * that fails, the next begins at once and the rest of its time is shared by the others. Throws when the machine still
 * runs after all of them.
 */
export async function endMachine(action: string, steps: readonly PowerStep[], withinMs: number): Promise<never> {
  const untilMs = performance.now() + withinMs;
  const failures: string[] = [];
  for (const [index, step] of steps.entries()) {
    const after = steps.length - 1 - index;
    const partMs = after === 0 ? LAST_MS : Math.max(0, untilMs - performance.now()) / after;
    failures.push(`(${index + 1}) ${step.name}: ${await failureOf(step, partMs)}`);
  }
  throw new Fault(
    FAULT_CODES.internal,
    `the ${action} of this server failed. Baton tried these methods in turn: ${failures.join("; ")}`,
    {
      symptom: "safeguard-failed",
    },
  );
}

/** Takes one step. Returns why it did not end the machine: at once when it failed, otherwise after `ms`. */
async function failureOf(step: PowerStep, ms: number): Promise<string> {
  const own = new AbortController();
  const patience = new AbortController();
  const failed = (async () => await step.take(own.signal))().then(
    // The step reports success; now the machine has to end.
    () => new Promise<never>(() => {}),
    (error: unknown) => error instanceof Error ? error.message : String(error),
  );
  try {
    return await Promise.race([
      failed,
      pause(ms, patience.signal).then(() => `the machine was still running after ${measured(ms)}`),
    ]);
  } finally {
    patience.abort();
    own.abort(new DOMException("timed out", "TimeoutError"));
  }
}
