/** Distributes a search among workers that share one table of visited states. */
import { THEMES } from "./moves.ts";
import type { Bounds, Figures, Found, Task } from "./search.ts";
import { noFigures } from "./search.ts";
import type { Seen } from "./seen.ts";
import { type Answer, type Order, servant } from "./servant.ts";

/** How long a worker searches before it can be asked to share its tasks. */
const TURN_MS = 500;
/** The number of tasks that a worker takes at once, because many are small. */
const BATCH = 8;
/** The timeout of a turn, which lasts until its current history is finished; far longer than that takes. */
const DEADLINE_MS = 600_000;

/** A search that can be interrupted. */
export interface Exploration {
  bounds: Bounds;
  seen: Seen;
  /** The states that remain to be explored; empty when the search is complete. */
  tasks: Task[];
  figures: Figures;
  found: Found | null;
}

/**
 * Searches while `shouldContinue`, which is called after each turn of a worker. Afterwards `exploration` has everything
 * that is needed to resume.
 */
export async function explore(
  exploration: Exploration,
  jobs: number,
  goesOn: () => boolean,
  turnMs = TURN_MS,
): Promise<void> {
  const workers = jobs === 1 ? [] : Array.from(
    { length: jobs },
    () => new Worker(new URL("./worker.ts", import.meta.url), { type: "module" }),
  );
  const hands = jobs === 1 ? [servant()] : workers.map((worker) => (order: Order) => ask(worker, order));
  let hungry = 0;
  let busy = 0;
  const turn = async (hand: (order: Order) => Answer | Promise<Answer>) => {
    const { bounds, seen, figures } = exploration;
    let begin: Order["begin"] = { bounds, seen: seen.buffer };
    let pending = 0;
    for (;;) {
      const ends = !goesOn() || exploration.found !== null;
      if (ends && pending === 0) return;
      const tasks = ends || pending > 0 ? [] : exploration.tasks.splice(-BATCH);
      if (!ends && pending === 0 && tasks.length === 0) {
        if (busy === 0) return;
        hungry += 1;
        await new Promise((resolve) => setTimeout(resolve, TURN_MS / 10));
        hungry -= 1;
        continue;
      }
      busy += 1;
      const share = hungry > 0 && exploration.tasks.length === 0 ? 0.5 : 0;
      const answer = await hand({
        ...(begin ? { begin } : {}),
        tasks,
        forMs: ends ? 0 : turnMs,
        give: ends ? 1 : share,
      });
      busy -= 1;
      begin = undefined;
      pending = answer.pending;
      exploration.tasks.push(...answer.given);
      exploration.found ??= answer.found;
      add(figures, answer.figures);
    }
  };
  try {
    await Promise.all(hands.map(turn));
  } finally {
    for (const worker of workers) worker.terminate();
  }
}

/** Returns a new search. */
export function beginning(bounds: Bounds, seen: Seen): Exploration {
  return { bounds, seen, tasks: [{ way: [], left: bounds.budget }], figures: noFigures(), found: null };
}

function add(sum: Figures, { worlds, again, passes, longest, faults }: Figures): void {
  sum.worlds += worlds;
  sum.again += again;
  sum.passes += passes;
  sum.longest = Math.max(sum.longest, longest);
  for (const theme of THEMES) {
    if (faults[theme] !== undefined) sum.faults[theme] = (sum.faults[theme] ?? 0) + faults[theme];
  }
}

function ask(worker: Worker, order: Order): Promise<Answer> {
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const timer = setTimeout(() => reject(new Error("a worker gave no answer in time")), DEADLINE_MS);
  worker.onmessage = ({ data }: MessageEvent<Answer>) => resolve(data);
  worker.onerror = (event) => {
    event.preventDefault();
    reject(new Error(event.message));
  };
  worker.postMessage(order);
  return promise.finally(() => clearTimeout(timer));
}
