/**
 * Detects a write that DRBD has lost track of. The process waits forever, the device can't be released, and only a
 * reboot helps. No acknowledged write is lost.
 *
 * One cause is known. In DRBD 8.4, a flush without data is not in the list of requests (`drbd_req.c`, "transfer log").
 * If it is on its way to the disk just when DRBD suspends writes, nothing ever resumes it.
 *
 * @module
 */
import type { PluginMemory } from "../../core/plugin/helpers.ts";

/** A pending request: the disk's I/O counters at the latest check, and the times of the first and the latest check. */
interface PendingRequest {
  ioCounters: string;
  sinceMs: number;
  seenMs: number;
}

/** Memory key. Maps a device to its {@linkcode PendingRequest}. */
const PENDING_REQUESTS = {};
/** After a longer gap between two checks, the pending request may be a different one. */
const MAX_CHECK_GAP_MS = 30_000;

/** The amounts read and written, and the numbers of open requests: all, at the local disk, and at the peer. */
type Counters = Partial<Record<"ioCounters" | "requests" | "atDisk" | "atPeer", string | undefined>>;

/**
 * Returns for how many milliseconds consecutive checks have found a pending request that makes no progress. `text` is
 * the result of `recentStatistics`.
 */
export function stuckMs(memory: PluginMemory, minor: number, text: string, nowMs: number): number {
  const pending = memory.get(PENDING_REQUESTS) as Map<number, PendingRequest> | undefined ??
    new Map<number, PendingRequest>();
  memory.set(PENDING_REQUESTS, pending);
  const { ioCounters = "", atDisk, atPeer, requests = "0" } = procCounters(text, minor) ?? eventCounters(text, minor);
  if (requests === "0") {
    pending.delete(minor);
    return 0;
  }
  const before = pending.get(minor);
  const idle = (atDisk === "0" && atPeer === "0") || before?.ioCounters === ioCounters;
  const sinceMs = before !== undefined && idle && nowMs - before.seenMs <= MAX_CHECK_GAP_MS ? before.sinceMs : nowMs;
  pending.set(minor, { ioCounters, sinceMs, seenMs: nowMs });
  return nowMs - sinceMs;
}

/** Matches a device whose writes are not suspended. The DRBD 8.4 User's Guide describes the counters ("/proc/drbd"). */
const PROC_DEVICE =
  /^ *(\d+): cs:.* r\S+\n.* (?<ioCounters>dw:\d+ dr:\d+) .* lo:(?<atDisk>\d+) pe:(?<atPeer>\d+) ua:\d+ ap:(?<requests>\d+) /gm;

function procCounters(text: string, minor: number): Counters | undefined {
  return [...text.matchAll(PROC_DEVICE)].find(([, number]) => Number(number) === minor)?.groups;
}

const EVENT_DEVICE =
  / volume:(\d+) minor:(\d+) .* (?<ioCounters>read:\d+ written:\d+) .* upper-pending:(?<requests>\d+) lower-pending:(?<atDisk>\d+)/g;
const EVENT_PEER = /^exists peer-device .* volume:(\d+) .* pending:(\d+)/gm;

/** Returns the counters in the output of `events2`; none while writes are suspended. */
function eventCounters(text: string, minor: number): Counters {
  const device = [...text.matchAll(EVENT_DEVICE)].find(([, , number]) => Number(number) === minor);
  if (device === undefined || !/ suspended:no\s/.test(text)) return {};
  const peer = [...text.matchAll(EVENT_PEER)].find(([, volume]) => volume === device[1]);
  return { ...device.groups, atPeer: peer?.[2] ?? "0" };
}
