/**
 * Paces the spawning of many programs. Each spawn blocks the thread that renews leases for a millisecond or more, and a
 * hundred groups may spawn programs at the same moment. On a saturated machine a spawn can take most of a second,
 * because the thread waits until the child has been scheduled.
 *
 * @module
 */
import { afterIo, later } from "../base/callbacks.ts";

/** The event loop gets to run timers and I/O after this many spawns, or after this time. */
const [PER_TURN, TURN_MS] = [8, 50];

const waiting: (() => void)[] = [];
/** The number of programs of this turn, and when the first began. */
let started = 0;
let beganMs = 0;

/**
 * Returns undefined if a program may start immediately; otherwise a promise that resolves when it may. The caller must
 * not await anything else before it starts the program. Programs start in FIFO order.
 */
export function turnToStart(): Promise<void> | undefined {
  if (waiting.length === 0 && admit()) return undefined;
  return new Promise((resolve) => waiting.push(resolve));
}

function admit(): boolean {
  if (started === 0) {
    beganMs = performance.now();
    later("the start of programs", 0, nextTurn);
  } else if (started >= PER_TURN || performance.now() - beganMs > TURN_MS) return false;
  started += 1;
  return true;
}

function nextTurn(): void {
  started = 0;
  // After a slow start a timer is due at once, and runs before any socket is read. Each program gets a callback of its
  // own, so that its start counts before the next one is admitted.
  for (let n = 0; n < Math.min(PER_TURN, waiting.length); n++) {
    afterIo("the start of programs", () => waiting.length > 0 && admit() && waiting.shift()!());
  }
}
