/**
 * The worker's side of a search: on each request it searches for a while, returns its statistics, and gives away tasks
 * for other workers.
 */
import { type Bounds, emptyStats, type Found, Search, type Stats, type Task } from "./search.ts";
import { VisitedStates } from "./seen.ts";

/** A request to a worker. */
export interface WorkerRequest {
  /** Only in the first request. */
  begin?: { bounds: Bounds; seen: SharedArrayBuffer };
  tasks: Task[];
  /** For how long, in milliseconds. */
  forMs: number;
  /** The share of its tasks that it returns afterwards. */
  give: number;
}

/** The result. */
export interface WorkerResponse {
  /** The statistics since the previous response. */
  figures: Stats;
  found: Found | null;
  given: Task[];
  /** Tasks that it has kept. */
  pending: number;
}

/** Returns a function that handles requests, one at a time. */
export function searchWorker(): (request: WorkerRequest) => WorkerResponse {
  let search: Search | undefined;
  return ({ begin, tasks, forMs, give }) => {
    if (begin) search = new Search(begin.bounds, new VisitedStates(begin.seen));
    if (!search) throw new Error("the first order says what is looked for");
    for (const task of tasks) search.add(task);
    const untilMs = performance.now() + forMs;
    search.work(() => performance.now() < untilMs);
    const { figures, found } = search;
    search.figures = emptyStats();
    const given = search.give(Math.ceil(search.pending * give));
    return { figures, found, given, pending: search.pending };
  };
}
