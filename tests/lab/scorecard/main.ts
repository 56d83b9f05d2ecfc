/** `deno task suite tests/lab/scorecard`: measures a table of the scorecard, and renews the pages that show it. */
import { cpus } from "node:os";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { run } from "../../kit/commands.ts";
import { inLanes } from "../../kit/lanes.ts";
import { backEndOf, judge, nameOf, type Result } from "../services/judge.ts";
import { chosen, executableOf, logDirectory, needRoot, whole } from "../services/options.ts";
import { playCluster, prepare, type Run } from "../services/run.ts";
import { PAGES, type Recorded, recordOf, rendered, sectionOf } from "./pages.ts";
import { type TableName, TABLES, turnsOf, withRounds } from "./tables.ts";

const USAGE = `deno task suite tests/lab/scorecard [--table NAME] [--rounds N] ...
deno task suite tests/lab/scorecard --render

Measures docs/scorecard.md, one cluster at a time. Run nothing else on the
machine meanwhile. Needs what tests/lab/services needs.

  --table NAME       services, conditions (a hang, a lock, a connection limit)
                     or mirror (in user-mode Linux); default: all
  --rounds N         N rounds of one try each, instead of the table's own
  --executable FILE  Baton; default: the npm package on the official runtime,
                     and in user-mode Linux BATON_EXECUTABLE or a trial build
  --logs FOLDER      keep the logs of the latest try of each cell there
  --render           only renew the pages from the recorded results

Exit status: 0 recorded, 1 a cell of Baton failed or the run is incomplete,
2 usage error.`;

const options = taskOptions(USAGE, {
  table: { type: "string", default: "*" },
  rounds: { type: "string" },
  executable: { type: "string" },
  logs: { type: "string" },
  render: { type: "boolean", default: false },
});

const RELEASE = 12;
/** How often a cluster is started for cells that could not be measured. */
const STARTS = 2;

/** Returns whether all of Baton's cells passed. Throws if a cell could not be measured. */
async function measure(name: TableName): Promise<boolean> {
  const rounds = options.rounds === undefined ? undefined : whole("rounds", options.rounds);
  const turns = turnsOf(withRounds(name, rounds));
  await prepare(turns.flat(), RELEASE);
  await using parts = new AsyncDisposableStack();
  const executable = await executableOf(options.executable, parts, backEndOf(turns[0]![0]!));
  const logs = await logDirectory(options.logs, parts);
  const settings: Run = { executable, release: RELEASE, logs, keepsAllLogs: !!options.logs, endsWhenServed: true };
  const results: Result[] = [];
  await inLanes(turns, 1, async (turn) => {
    // A service that stays down has no time to take the median of.
    const cells = turn.filter((cell) => results.find((one) => nameOf(one) === nameOf(cell))?.recovered !== false);
    for (let start = 0; start < STARTS && cells.length > 0; start++) {
      for (const result of await playCluster(cells, settings)) {
        results.push(result);
        cells.splice(cells.findIndex((cell) => nameOf(cell) === nameOf(result)), 1);
      }
    }
  });
  const [version, deno] = (await run([executable, "version"])).match(/\d+\.\d+\.\d+/g)!;
  const recorded: Recorded = {
    setup: `Baton ${version} on Deno ${deno}, Debian ${RELEASE}, ${cpus().length} cores (${cpus()[0]!.model}).`,
    rounds,
    results: results.map(({ service, column, event, busy, downMs, recovered, failedRequests, ...more }) => ({
      ...{ service, column, event, busy, downMs: Math.round(downMs), recovered, failedRequests },
      ...{ cutOff: more.cutOff, powerActions: more.powerActions, overlapMs: more.overlapMs, load: more.load },
    })),
  };
  const lines = recorded.results.map((result) => `  ${JSON.stringify(result)}`).join(",\n");
  const head = `"setup": ${JSON.stringify(recorded.setup)}${rounds === undefined ? "" : `, "rounds": ${rounds}`}`;
  await Deno.writeTextFile(recordOf(name), `{${head}, "results": [\n${lines}\n]}\n`);
  console.log(`\n${sectionOf(name, recorded)}\n`);
  return results.every((result) => judge(result, results).failed.length === 0);
}

async function main(): Promise<number> {
  const names = chosen(options.table, Object.keys(TABLES) as TableName[]);
  if (!options.render) needRoot();
  let hasPassed = true;
  for (const name of options.render ? [] : names) hasPassed = await measure(name) && hasPassed;
  for (const page of PAGES) await Deno.writeTextFile(page, rendered(await Deno.readTextFile(page)));
  return hasPassed ? 0 : 1;
}

Deno.exit(await main());
