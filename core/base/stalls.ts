/**
 * Keeps an agent that wakes from a stall from continuing a start that it no longer has the lease for.
 *
 * The engine aborts a start in the step in which it finds the lease expired. But after a stall, the interrupted code
 * and the callbacks of finished I/O may run before that step's timer, and see a signal that has not aborted yet. So
 * code that is about to bring something up first lets the engine catch up. A step is due no later than the expiry of
 * any lease. So afterwards either the lease still lasts, or the signal has aborted.
 *
 * A stall may still begin between this check and the system call. The dead man's switch then kills a held program
 * (`core/os/programs.ts`). A direct system call takes effect, and self-fencing follows; see `docs/safety.md`.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { runNamed } from "./callbacks.ts";

const listeners = new Set<() => void>();

/** Registers a function that runs an engine's step if it is overdue. Returns a function that removes it. */
export function onCatchUp(stepIfOverdue: () => void): () => void {
  // The step and its timers must not inherit the asynchronous context of the start that triggers it.
  const listener = AsyncLocalStorage.bind(stepIfOverdue);
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Runs overdue steps. They may abort signals and begin self-fencing before this returns. */
export function catchUp(): void {
  for (const listener of listeners) runNamed("a step that was due", listener);
}

/** Catches up, and throws if `signal` has aborted. Nothing may be awaited between this and the change it permits. */
export function confirmStart(signal: AbortSignal): void {
  catchUp();
  signal.throwIfAborted();
}
