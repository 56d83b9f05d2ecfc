/** Distributes a search among workers that share one table of visited states. */
import { THEMES } from "./moves.ts";
import type { Bounds, Found, Stats, Task } from "./search.ts";
import { emptyStats } from "./search.ts";
import type { VisitedStates } from "./seen.ts";
import { searchWorker, type WorkerRequest, type WorkerResponse } from "./search_worker.ts";

/** How long a worker searches before it can be asked to share its tasks. */
const TURN_MS = 500;
/** The number of tasks that a worker takes at once, because many are small. */
const BATCH = 8;
/** The timeout of a turn, which lasts until its current history is finished; far longer than that takes. */
const DEADLINE_MS = 600_000;

/** A search that can be interrupted. */
export interface Exploration {
  bounds: Bounds;
  seen: VisitedStates;
  /** The states that remain to be explored; empty when the search is complete. */
  tasks: Task[];
  figures: Stats;
  found: Found | null;
}

/**
 * Searches while `shouldContinue`, which is called after each turn of a worker. Afterwards `exploration` has everything
 * that is needed to resume.
 */
export async function explore(
  exploration: Exploration,
  jobs: number,
  shouldContinue: () => boolean,
  turnMs = TURN_MS,
): Promise<void> {
  const workers = jobs === 1 ? [] : Array.from(
    { length: jobs },
    () => new Worker(new URL("./worker.ts", import.meta.url), { type: "module" }),
  );
  const runners = jobs === 1
    ? [searchWorker()]
    : workers.map((worker) => (request: WorkerRequest) => ask(worker, request));
  let idle = 0;
  let busy = 0;
  const turn = async (runner: (request: WorkerRequest) => WorkerResponse | Promise<WorkerResponse>) => {
    const { bounds, seen, figures } = exploration;
    let begin: WorkerRequest["begin"] = { bounds, seen: seen.buffer };
    let pending = 0;
    for (;;) {
      const ends = !shouldContinue() || exploration.found !== null;
      if (ends && pending === 0) return;
      const tasks = ends || pending > 0 ? [] : exploration.tasks.splice(-BATCH);
      if (!ends && pending === 0 && tasks.length === 0) {
        if (busy === 0) return;
        idle += 1;
        await new Promise((resolve) => setTimeout(resolve, TURN_MS / 10));
        idle -= 1;
        continue;
      }
      busy += 1;
      const share = idle > 0 && exploration.tasks.length === 0 ? 0.5 : 0;
      const answer = await runner({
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
    await Promise.all(runners.map(turn));
  } finally {
    for (const worker of workers) worker.terminate();
  }
}

/** Returns a new search. */
export function newExploration(bounds: Bounds, seen: VisitedStates): Exploration {
  return { bounds, seen, tasks: [{ way: [], left: bounds.budget }], figures: emptyStats(), found: null };
}

function add(sum: Stats, { worlds, again, passes, longest, faults }: Stats): void {
  sum.worlds += worlds;
  sum.again += again;
  sum.passes += passes;
  sum.longest = Math.max(sum.longest, longest);
  for (const theme of THEMES) {
    if (faults[theme] !== undefined) sum.faults[theme] = (sum.faults[theme] ?? 0) + faults[theme];
  }
}

function ask(worker: Worker, request: WorkerRequest): Promise<WorkerResponse> {
  const { promise, resolve, reject } = Promise.withResolvers<WorkerResponse>();
  const timer = setTimeout(() => reject(new Error("a worker gave no answer in time")), DEADLINE_MS);
  worker.onmessage = ({ data }: MessageEvent<WorkerResponse>) => resolve(data);
  worker.onerror = (event) => {
    event.preventDefault();
    reject(new Error(event.message));
  };
  worker.postMessage(request);
  return promise.finally(() => clearTimeout(timer));
}
