import { measured } from "../../base/durations.ts";
import assert from "node:assert/strict";

/** The time within which a call must end after its signal has aborted. Generous, because test machines can be slow. */
export const PROMPT_MS = 1_500;

/** Aborts `call` after `afterMs` milliseconds and asserts that it ends promptly. Returns how it ended. */
export async function endsPromptly(
  afterMs: number,
  call: (signal: AbortSignal) => Promise<unknown>,
): Promise<{ threw: boolean; error?: unknown }> {
  const controller = new AbortController();
  let abortedAt = 0;
  const timer = setTimeout(() => {
    abortedAt = performance.now();
    controller.abort(new DOMException("the call timed out", "TimeoutError"));
  }, afterMs);
  try {
    await call(controller.signal);
    return { threw: false };
  } catch (error) {
    return { threw: true, error };
  } finally {
    clearTimeout(timer);
    if (abortedAt > 0) {
      const lateMs = performance.now() - abortedAt;
      assert.ok(lateMs < PROMPT_MS, `the call continued for ${measured(lateMs)} after its signal was aborted`);
    }
  }
}
