/**
 * Terminates the processes that outlive a stop: wait, then SIGTERM, then SIGKILL.
 *
 * @module
 */
import { delay } from "../base/deadline.ts";

/**
 * The longest wait before SIGTERM. Orphans never exit by themselves, and the group is down meanwhile. A process that is
 * already exiting is not harmed by the signal, and has the rest of the timeout.
 */
const MAX_WAIT_BEFORE_TERM_MS = 10_000;
/** The part of the timeout that is reserved for SIGKILL. */
const KILL_RESERVE_MS = 2_000;
/** A wait is reported when it has lasted this long. */
const REPORT_AFTER_MS = 1_000;
/** The polling interval grows from the first to the second, because a poll may read all of /proc. */
const [FIRST_POLL_MS, MAX_POLL_MS] = [10, 200];

/** A set of processes that have to exit. */
export interface Leftovers<Process> {
  list(): Promise<Process[]>;
  /** Is called once if they don't exit promptly. */
  onWait?(left: Process[]): void;
  /** Absent where there is no graceful signal. */
  terminate?: ((left: Process[]) => Promise<void> | void) | undefined;
  /** Kills them, with `withinMs` of the timeout left. */
  kill(left: Process[], withinMs: number): Promise<void>;
}

/** Polls until `list` is empty, for at most `ms`. Returns its last result. */
export async function awaitExit<Process>(
  list: () => Promise<Process[]>,
  ms: number,
  signal: AbortSignal,
): Promise<Process[]> {
  const untilMs = performance.now() + ms;
  for (let intervalMs = FIRST_POLL_MS;; intervalMs = Math.min(MAX_POLL_MS, 2 * intervalMs)) {
    const left = await list();
    const leftMs = untilMs - performance.now();
    if (left.length === 0 || leftMs <= 0) return left;
    await delay(Math.min(intervalMs, leftMs), signal);
  }
}

/** Escalates until the processes are gone. The steps are spread over `timeoutMs`. */
export async function endProcesses<Process>(
  { list, onWait, terminate, kill }: Leftovers<Process>,
  signal: AbortSignal,
  timeoutMs: number = 2 * MAX_WAIT_BEFORE_TERM_MS,
): Promise<void> {
  const startedMs = performance.now();
  const [termMs, killMs] = [Math.min(MAX_WAIT_BEFORE_TERM_MS, timeoutMs / 2), Math.min(KILL_RESERVE_MS, timeoutMs / 4)];
  const leftAfter = (ms: number) => awaitExit(list, startedMs + ms - performance.now(), signal);
  let left = await leftAfter(Math.min(REPORT_AFTER_MS, termMs));
  if (left.length === 0) return;
  onWait?.(left);
  if ((left = await leftAfter(termMs)).length === 0) return;
  if (terminate) {
    await terminate(left);
    if ((left = await leftAfter(timeoutMs - killMs)).length === 0) return;
  }
  await kill(left, killMs);
}
