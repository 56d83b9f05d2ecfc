/**
 * The progress of a copy or a verification.
 *
 * @module
 */
import { pause } from "../../core/base/deadline.ts";
import type { PluginMemory } from "../../core/plugin/helpers.ts";
import { readState, type Running } from "./commands.ts";
import { isCopying, type MirrorState } from "./state.ts";

/**
 * The longest wait for the other copy, in milliseconds: the two look for each other every 2 s or so, and at least
 * every 10 s.
 */
const MEET_MS = 15_000;
/** The pause between two looks, in milliseconds. */
const LOOK_MS = 500;

/** Resource -> the amount that was missing at the latest look, and since when. */
const MOVED = {};

/** Returns the state when the other copy is known, or when it was not found in time. */
export async function connectedState(running: Running): Promise<MirrorState | undefined> {
  const untilMs = performance.now() + MEET_MS;
  let state = await readState(running);
  // DRBD says "Connected" before it knows the other copy.
  while (state?.peer.replication === "Off" || state?.peer.disk === "DUnknown") {
    if (performance.now() >= untilMs) break;
    await pause(LOOK_MS, running.signal);
    state = await readState(running);
  }
  return state;
}

/** Returns whether DRBD, which looks for the other copy, has found it and given it up. */
export async function isTurnedAway(running: Running): Promise<boolean> {
  for (const untilMs = performance.now() + MEET_MS; performance.now() < untilMs; await pause(LOOK_MS, running.signal)) {
    const peer = (await readState(running))?.peer;
    if (peer?.connection === "StandAlone") return true;
    if (peer === undefined || (peer.connection === "Connected" && peer.replication !== "Off")) return false;
  }
  return false;
}

/** Calls `seen` with each state while the mirror copies or verifies. Resolves when it does neither any more. */
export async function follow(running: Running, seen: (state: MirrorState) => void): Promise<void> {
  for (
    let state = await connectedState(running);
    state !== undefined && isBusy(state);
    state = await readState(running)
  ) {
    seen(state);
    await pause(LOOK_MS, running.signal);
  }
}

function isBusy(state: MirrorState): boolean {
  return (isCopying(state) && !state.peer.paused) || state.peer.replication.startsWith("Verify");
}

/** Returns for how long a copy has made no progress, in milliseconds; 0 if none should make any. */
export function stalledMs(memory: PluginMemory, name: string, state: MirrorState | undefined, nowMs: number): number {
  const moved = memory.get(MOVED) as Map<string, { missingKiB: number; atMs: number }> | undefined ?? new Map();
  memory.set(MOVED, moved);
  if (state === undefined || !isCopying(state) || state.peer.paused) {
    moved.delete(name);
    return 0;
  }
  const missingKiB = state.peer.differingKiB;
  if (moved.get(name)?.missingKiB !== missingKiB) moved.set(name, { missingKiB, atMs: nowMs });
  return nowMs - moved.get(name).atMs;
}
