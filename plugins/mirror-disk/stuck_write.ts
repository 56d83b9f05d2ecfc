/**
 * Notices a write that DRBD 8.4 has lost track of.
 *
 * A flush without data is not in DRBD's list of requests (`drbd_req.c`, "transfer log"). If it is on its way to the
 * disk in the moment in which DRBD begins to hold writes back, nothing ever lets it go on. The program waits for ever,
 * the device can't be given up, and only a restart of the server helps. No confirmed write is lost.
 *
 * @module
 */
import type { PluginMemory } from "../../core/plugin/helpers.ts";

/** A request that waits: the counters of the disk at the latest look, and the times of the first and that look. */
interface Waiting {
  moved: string;
  sinceMs: number;
  seenMs: number;
}

/** Device -> its {@linkcode Waiting}. */
const WAITING = {};
/** After a longer time without a look, the request may be another one. In milliseconds. */
const GAP_MS = 30_000;

/** A device whose writes are not held back. The counters are those of "/proc/drbd" in the guide of DRBD 8.4. */
const DEVICE = /^ *(\d+): cs:.* r\S+\n.* (dw:\d+ dr:\d+) .* lo:(\d+) pe:(\d+) ua:\d+ ap:(\d+) /gm;

/**
 * Returns for how long each look has found a request that waits although nothing is being done for it, in milliseconds.
 * `text`: the content of `/proc/drbd`.
 */
export function stuckMs(memory: PluginMemory, minor: number, text: string, nowMs: number): number {
  const waiting = memory.get(WAITING) as Map<number, Waiting> | undefined ?? new Map<number, Waiting>();
  memory.set(WAITING, waiting);
  const found = [...text.matchAll(DEVICE)].find(([, number]) => Number(number) === minor);
  const [, , moved = "", atDisk, atPeer, requests = "0"] = found ?? [];
  if (requests === "0") {
    waiting.delete(minor);
    return 0;
  }
  const before = waiting.get(minor);
  const idle = (atDisk === "0" && atPeer === "0") || before?.moved === moved;
  const sinceMs = before !== undefined && idle && nowMs - before.seenMs <= GAP_MS ? before.sinceMs : nowMs;
  waiting.set(minor, { moved, sinceMs, seenMs: nowMs });
  return nowMs - sinceMs;
}
