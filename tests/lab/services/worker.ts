/** The program that runs one cluster in its network namespace, and reports and stores each cell as it ends. */
import { join } from "node:path";
import { saveLogs } from "./journal.ts";
import { judge, nameOf, type Result, seconds } from "./judge.ts";
import type { Job } from "./run.ts";
import { summary } from "./summary.ts";
import { play } from "./trial.ts";

const job: Job = JSON.parse(Deno.args[0]!);

const results: Result[] = [];
for await (const { cell, figures, logs } of play(job.cells, job.endsWhenServed)) {
  let hasFailed = true;
  if (figures instanceof Error) console.log(`${nameOf(cell)} NOT MEASURED: ${figures.message}`);
  else {
    const result = { ...cell, ...figures };
    results.push(result);
    await Deno.writeTextFile(job.results, JSON.stringify(results));
    const { failed, missed } = judge(result, results);
    const notes = Object.entries({ FAILED: failed, missed }).flatMap(([kind, texts]) =>
      texts.map((text) => `\n  ${kind}: ${text}`)
    );
    if (result.predictedMs) notes.unshift(`; baton check: ${seconds(result.predictedMs)} s`);
    console.log(`${nameOf(cell).padEnd(42)}${summary(result).padEnd(16)}load ${result.load}${notes.join("")}`);
    hasFailed = failed.length > 0;
  }
  if (!hasFailed && !job.keepsAllLogs) continue;
  const directory = join(job.logs, nameOf(cell));
  await saveLogs(directory, logs);
  if (hasFailed) console.log(`Logs, journals and timeline: ${directory}`);
}
// A request of a client may still be waiting for a server that is gone.
Deno.exit(0);
