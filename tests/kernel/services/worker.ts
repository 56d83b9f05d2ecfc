/** The program that runs one cluster in its network namespace, and reports and stores each cell as it ends. */
import { join } from "node:path";
import { type Cell, judge, nameOf } from "./judge.ts";
import { load, RECORDED, store, summary } from "./scorecard.ts";
import { play } from "./trial.ts";

/** Its only argument, as JSON. */
export interface Job {
  /** All of one service and column. */
  cells: Cell[];
  /** A folder with an entry for each cell that any worker has taken. */
  claims: string;
  /** The files that get the results. The first has those of this run. */
  files: string[];
  /** The folder for the logs of failed cells, or of all. */
  logs: string;
  keepsAllLogs: boolean;
}

const job: Job = JSON.parse(Deno.args[0]!);

function claim(cell: Cell): boolean {
  try {
    Deno.mkdirSync(join(job.claims, nameOf(cell)));
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
}

const measuresOwnTimes = job.cells.some(({ event, column }) => event === "kill" && column === "main");
for await (const { cell, figures, logs } of play(() => job.cells.find(claim), measuresOwnTimes)) {
  let hasFailed = true;
  if (figures instanceof Error) console.log(`${nameOf(cell)} NOT MEASURED: ${figures.message}`);
  else {
    const result = { ...cell, ...figures };
    for (const file of job.files) await store(file, result);
    const { failed, missed } = judge(result, [...await load(RECORDED), ...await load(job.files[0]!)]);
    const notes = Object.entries({ FAILED: failed, missed }).flatMap(([kind, texts]) =>
      texts.map((text) => `\n  ${kind}: ${text}`)
    );
    console.log(`${nameOf(cell).padEnd(42)}${summary(result).padEnd(16)}load ${result.load}${notes.join("")}`);
    hasFailed = failed.length > 0;
  }
  if (!hasFailed && !job.keepsAllLogs) continue;
  const folder = join(job.logs, nameOf(cell));
  await Deno.mkdir(folder, { recursive: true });
  for (const [name, text] of Object.entries(logs)) {
    await Deno.writeTextFile(join(folder, name), text);
    if (hasFailed && name.endsWith(".log")) console.log(`--- ${name}\n${text.split("\n").slice(-20).join("\n")}`);
  }
  if (hasFailed) console.log(`Journals, consoles and timeline: ${folder}`);
}
