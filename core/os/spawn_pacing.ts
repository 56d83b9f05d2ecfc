/**
 * Spreads the starts of many programs over time. Each start holds up the thread that renews leases for a millisecond or
 * more, and a hundred groups may start or stop their programs in the same step.
 *
 * @module
 */
import { later } from "../base/callbacks.ts";

/** The number of programs that start before timers and sockets get their turn. */
const PER_TURN = 8;

const waiting: (() => void)[] = [];
/** The number of programs of this turn. */
let started = 0;

/** Returns undefined if a program may start at once; otherwise a promise of that moment. Programs keep their order. */
export function turnToStart(): Promise<void> | undefined {
  if (started === 0) endTurnSoon();
  if (started < PER_TURN) return void started++;
  return new Promise((resolve) => waiting.push(resolve));
}

function endTurnSoon(): void {
  later("the start of programs", 0, () => {
    const next = waiting.splice(0, PER_TURN);
    started = next.length;
    if (started > 0) endTurnSoon();
    for (const start of next) start();
  });
}
