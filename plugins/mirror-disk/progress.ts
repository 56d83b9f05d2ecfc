/**
 * Waits for a DRBD mirror to connect or resume, and tracks the progress of a resynchronization or a verification.
 *
 * @module
 */
import { delay } from "../../core/base/deadline.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { type CommandContext, readState } from "./commands.ts";
import { isResyncing, type MirrorState } from "./state.ts";

/** The longest wait for the peer. DRBD tries to connect about every 2 s, and at least every 10 s. */
const CONNECT_TIMEOUT_MS = 15_000;
const POLL_INTERVAL_MS = 500;

/** Memory key. Maps a resource to the amount that was out of sync at the latest check, and when that last changed. */
const LAST_PROGRESS = {};

/** Returns the state once the peer's replica is known, or when the wait times out. */
export async function connectedState(context: CommandContext): Promise<MirrorState | undefined> {
  const untilMs = performance.now() + CONNECT_TIMEOUT_MS;
  let state = await readState(context);
  // DRBD reports "Connected" before it knows the state of the peer's replica.
  while (state?.peer.replication === "Off" || state?.peer.disk === "DUnknown") {
    if (performance.now() >= untilMs) break;
    await delay(POLL_INTERVAL_MS, context.signal);
    state = await readState(context);
  }
  return state;
}

/** Waits for the outcome of DRBD's attempt to connect. Returns true if it has reached the peer and then given up. */
export async function isConnectionRejected(context: CommandContext): Promise<boolean> {
  for (
    const untilMs = performance.now() + CONNECT_TIMEOUT_MS;
    performance.now() < untilMs;
    await delay(POLL_INTERVAL_MS, context.signal)
  ) {
    const peer = (await readState(context))?.peer;
    if (peer?.connection === "StandAlone") return true;
    if (peer === undefined || (peer.connection === "Connected" && peer.replication !== "Off")) return false;
  }
  return false;
}

/** Returns the state once writes are not suspended. Throws at the deadline of the call. */
export async function writesResume(context: CommandContext): Promise<MirrorState | undefined> {
  for (;; await delay(POLL_INTERVAL_MS, context.signal)) {
    const state = await readState(context);
    if (!state?.suspended.length) return state;
  }
}

/** Calls `onState` with each polled state, until the mirror is neither resynchronizing nor verifying. */
export async function followProgress(context: CommandContext, onState: (state: MirrorState) => void): Promise<void> {
  for (
    let state = await connectedState(context);
    state !== undefined && isBusy(state);
    state = await readState(context)
  ) {
    onState(state);
    await delay(POLL_INTERVAL_MS, context.signal);
  }
}

function isBusy(state: MirrorState): boolean {
  return (isResyncing(state) && !state.peer.paused) || state.peer.replication.startsWith("Verify");
}

/** Returns for how many milliseconds a resynchronization has made no progress; 0 if none is running. */
export function stalledMs(memory: PluginMemory, name: string, state: MirrorState | undefined, nowMs: number): number {
  const progress = memory.get(LAST_PROGRESS) as Map<string, { missingKiB: number; atMs: number }> | undefined ??
    new Map();
  memory.set(LAST_PROGRESS, progress);
  if (state === undefined || !isResyncing(state) || state.peer.paused) {
    progress.delete(name);
    return 0;
  }
  const missingKiB = state.peer.differingKiB;
  if (progress.get(name)?.missingKiB !== missingKiB) progress.set(name, { missingKiB, atMs: nowMs });
  return nowMs - progress.get(name).atMs;
}
