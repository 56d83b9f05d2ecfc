/**
 * Waits for a DRBD mirror to connect, and tracks the progress of a resynchronization or a verification.
 *
 * @module
 */
import { delay } from "../../core/base/deadline.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { readState, type Running } from "./commands.ts";
import { isResyncing, type MirrorState } from "./state.ts";

/** The longest wait for the peer. DRBD tries to connect about every 2 s, and at least every 10 s. */
const MEET_MS = 15_000;
const POLL_INTERVAL_MS = 500;

/** Memory key. Maps a resource to the amount that was out of sync at the latest check, and when that last changed. */
const MOVED = {};

/** Returns the state once the peer's replica is known, or when the wait times out. */
export async function connectedState(running: Running): Promise<MirrorState | undefined> {
  const untilMs = performance.now() + MEET_MS;
  let state = await readState(running);
  // DRBD reports "Connected" before it knows the state of the peer's replica.
  while (state?.peer.replication === "Off" || state?.peer.disk === "DUnknown") {
    if (performance.now() >= untilMs) break;
    await delay(POLL_INTERVAL_MS, running.signal);
    state = await readState(running);
  }
  return state;
}

/** Waits for the outcome of DRBD's attempt to connect. Returns true if it has reached the peer and then given up. */
export async function isTurnedAway(running: Running): Promise<boolean> {
  for (
    const untilMs = performance.now() + MEET_MS;
    performance.now() < untilMs;
    await delay(POLL_INTERVAL_MS, running.signal)
  ) {
    const peer = (await readState(running))?.peer;
    if (peer?.connection === "StandAlone") return true;
    if (peer === undefined || (peer.connection === "Connected" && peer.replication !== "Off")) return false;
  }
  return false;
}

/** Calls `onState` with each polled state, until the mirror is neither resynchronizing nor verifying. */
export async function follow(running: Running, seen: (state: MirrorState) => void): Promise<void> {
  for (
    let state = await connectedState(running);
    state !== undefined && isBusy(state);
    state = await readState(running)
  ) {
    seen(state);
    await delay(POLL_INTERVAL_MS, running.signal);
  }
}

function isBusy(state: MirrorState): boolean {
  return (isResyncing(state) && !state.peer.paused) || state.peer.replication.startsWith("Verify");
}

/** Returns for how many milliseconds a resynchronization has made no progress; 0 if none is running. */
export function stalledMs(memory: PluginMemory, name: string, state: MirrorState | undefined, nowMs: number): number {
  const moved = memory.get(MOVED) as Map<string, { missingKiB: number; atMs: number }> | undefined ?? new Map();
  memory.set(MOVED, moved);
  if (state === undefined || !isResyncing(state) || state.peer.paused) {
    moved.delete(name);
    return 0;
  }
  const missingKiB = state.peer.differingKiB;
  if (moved.get(name)?.missingKiB !== missingKiB) moved.set(name, { missingKiB, atMs: nowMs });
  return nowMs - moved.get(name).atMs;
}
