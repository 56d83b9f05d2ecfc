/** Hands seeds to workers, a few at a time, so that none waits long for another. */
import { add, type BatchRequest, emptyStats, runBatch, type Stats } from "./batch.ts";
import type { HistoryFilter } from "./faults.ts";

/** Seeds that a worker gets at once. */
const CHUNK = 50;
/** Far longer than any chunk has taken, in milliseconds. */
const DEADLINE_MS = 600_000;

/** The histories to run. */
export interface Search extends HistoryFilter {
  first: number;
  seeds: number;
  jobs: number;
  /** No further seeds are handed out after this many violations. */
  enough: number;
  /** Receives statistics as they come in. */
  onFigures?(figures: Stats): void;
}

/** Runs all seeds; returns the sum. */
export async function search(
  { first, seeds, jobs, enough, onFigures, ...filter }: Search,
): Promise<Stats> {
  const sum = emptyStats();
  let next = first;
  const end = first + seeds;
  async function work(run: (request: BatchRequest) => Promise<Stats>): Promise<void> {
    while (next < end && sum.failures.length < enough) {
      const request: BatchRequest = {
        first: next,
        seeds: Math.min(CHUNK, end - next),
        ...filter,
      };
      next += request.seeds;
      const figures = await run(request);
      add(sum, figures);
      onFigures?.(figures);
    }
  }
  if (jobs === 1) await work(runBatch);
  else {
    const workers = Array.from(
      { length: jobs },
      () => new Worker(new URL("./worker.ts", import.meta.url), { type: "module" }),
    );
    try {
      await Promise.all(workers.map((worker) => work((request) => ask(worker, request))));
    } finally {
      for (const worker of workers) worker.terminate();
    }
  }
  sum.failures.sort((a, b) => a.seed - b.seed);
  return sum;
}

function ask(worker: Worker, request: BatchRequest): Promise<Stats> {
  const { promise, resolve, reject } = Promise.withResolvers<Stats>();
  const timer = setTimeout(() => reject(new Error(`seeds from ${request.first}: no answer in time`)), DEADLINE_MS);
  worker.onmessage = ({ data }: MessageEvent<Stats>) => resolve(data);
  worker.onerror = (event) => {
    event.preventDefault();
    reject(new Error(`seeds from ${request.first}: ${event.message}`));
  };
  worker.postMessage(request);
  return promise.finally(() => clearTimeout(timer));
}
