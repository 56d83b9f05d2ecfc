/**
 * Measures this machine's timer and disk latency, and derives the shortest detection time that it can sustain. This
 * reflects the current load, not the worst of a day; `baton debug lateness` shows that.
 *
 * @module
 */
import { join } from "node:path";
import { duration, measured } from "../../base/durations.ts";
import { atMost, elapsed } from "../../base/deadline.ts";
import { MIN_DETECTION_MS } from "../../cluster/timing.ts";

/** The worst latencies that were measured, in milliseconds. */
export interface MachineLatency {
  /** How late a timer fired. */
  lateMs: number;
  /** How long a synced write took. */
  writeMs: number;
}

const MEASURE_MS = 500;
const TICK_MS = 10;
const WRITES = 5;
const WRITES_TIMEOUT_MS = 10_000;
/** A safety factor, because a short measurement misses the worst moments. */
const MARGIN = 2;

/**
 * Measures the timers for half a second. Then times writes to a temporary file in the first of `directories` that is
 * writable.
 */
export async function measureLatency(directories: readonly string[]): Promise<MachineLatency> {
  let lateMs = 0;
  for (const endMs = performance.now() + MEASURE_MS; performance.now() < endMs;) {
    const dueMs = performance.now() + TICK_MS;
    await elapsed(TICK_MS, new AbortController().signal);
    lateMs = Math.max(lateMs, performance.now() - dueMs);
  }
  for (const directory of directories) {
    const writing = slowestWrite(join(directory, `.preflight-${crypto.randomUUID()}`));
    if (!await atMost(WRITES_TIMEOUT_MS, writing)) return { lateMs, writeMs: WRITES_TIMEOUT_MS / WRITES };
    const writeMs = await writing.catch(() => undefined);
    if (writeMs !== undefined) return { lateMs, writeMs };
  }
  // A separate finding reports that the state directory is not writable.
  return { lateMs, writeMs: 0 };
}

async function slowestWrite(path: string): Promise<number> {
  let slowestMs = 0;
  try {
    using file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
    for (let write = 0; write < WRITES; write++) {
      const startedMs = performance.now();
      await file.write(new Uint8Array(512));
      await file.syncData();
      slowestMs = Math.max(slowestMs, performance.now() - startedMs);
    }
  } finally {
    await Deno.remove(path).catch(() => {});
  }
  return slowestMs;
}

/**
 * Returns the shortest detection time that tolerates these latencies. A detection time allows a stall of a tenth of it,
 * and a write of an eighth (`timingFor`, `slowMs`).
 */
export function sustainableDetectionMs({ lateMs, writeMs }: MachineLatency): number {
  return Math.max(MIN_DETECTION_MS, 100 * Math.ceil(MARGIN * Math.max(10 * lateMs, 8 * writeMs) / 100));
}

/** Formats the measurement for the operator. `detectionMs` is the configured detection time. */
export function latencyText(latency: MachineLatency, detectionMs: number): string {
  return `At its current load, this machine can sustain a detection time of ${
    duration(sustainableDetectionMs(latency))
  } or more; ` +
    `the configured time is ${sustainableDetectionMs(latency) > detectionMs ? "only " : ""}${
      duration(detectionMs)
    }. Timers fired up to ` +
    `${measured(latency.lateMs)} late, and a synced disk write took up to ${measured(latency.writeMs)}.`;
}
