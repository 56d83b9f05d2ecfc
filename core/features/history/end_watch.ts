/**
 * Notices at once when the agent of another server has ended. Heartbeats show that only after the detection time, and
 * then nobody knows when it happened. But the kernel closes the connections of a process that has died.
 *
 * Each agent keeps one connection to each other agent, on which it waits for an answer. Nothing is decided by this: it
 * only lets the history say when an outage began, and whether an agent or a whole machine was lost.
 *
 * @module
 */
import { elapsed } from "../../base/pause.ts";
import type { HeldConnection } from "../../agent/channel/client.ts";
import type { Asker } from "../../agent/channel/question.ts";

/** The answer comes after this time, because nobody answers a question for ever. In milliseconds. */
const STAY_MS = 45_000;
/** The longest wait for that answer, in case a network swallows the end of a connection. In milliseconds. */
const PATIENCE_MS = 55_000;
/** The pause before the next connection when one did not last. In milliseconds. */
const AGAIN_MS = 3_000;
/**
 * The same when there was none. It is short, because an agent may carry a group soon after its start. In milliseconds.
 */
const UNREACHED_MS = 500;

/** Answers the question of another agent after a while, or when this agent stops. */
export async function stay(_asked: null, { signal }: Asker): Promise<null> {
  await elapsed(STAY_MS, signal);
  return null;
}

/** Keeps a connection to `server` until `signal` aborts. Calls `closed` each time when the other end has closed one. */
export async function watchEnd(
  hold: (signal: AbortSignal) => Promise<HeldConnection>,
  closed: () => void,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const startedMs = performance.now();
    const result = await hold(AbortSignal.any([signal, AbortSignal.timeout(PATIENCE_MS)]));
    if (signal.aborted) return;
    if (result === "closed") closed();
    if (result === "unreached") await elapsed(UNREACHED_MS, signal);
    else if (result === "closed" || performance.now() - startedMs < AGAIN_MS) await elapsed(AGAIN_MS, signal);
  }
}
