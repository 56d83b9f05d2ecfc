/** `deno task suite tests/lab/services`: real services under faults and routine work, judged by their clients. */
import { availableParallelism } from "node:os";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { inLanes } from "../../kit/lanes.ts";
import { EVENTS } from "./events.ts";
import { backEndOf, type Cell, exists, find, judge, nameOf, type Result } from "./judge.ts";
import { COLUMNS } from "./manager.ts";
import { chosen, executableOf, list, logDirectory, needRoot, refuse, releaseOf, whole } from "./options.ts";
import { playCluster, prepare } from "./run.ts";
import { SERVICES } from "./services.ts";
import { tables } from "./summary.ts";

/** The most cells that one cluster runs, so that a long list of events is shared between the jobs. */
const CELLS_PER_CLUSTER = 13;

const CONTAINER_JOBS = 4;
/**
 * A cluster has two kernels, and each needs a whole processor. With less, a server stands still while another cluster
 * computes, and a cell measures that overload instead of its event.
 */
const KERNEL_JOBS = Math.max(1, Math.floor(availableParallelism() / 2));

const USAGE = `deno task suite tests/lab/services [OPTION...]

Takes Debian's services through faults and routine work under real systemd, and
measures what their clients see. Needs Linux, root and cgroup v2; installs
Debian packages, and builds an image once (~/.cache/baton-lab).

  --only NAMES       these services, with commas between them; default: all
  --columns NAMES    ${COLUMNS.join(", ")}; default: baton
  --events NAMES     in this order; NAME* is a prefix; default: all but pgbench
  --kernel           run the cells that need user-mode Linux (postgresql-mirror
                     and pressure), instead of those that run in containers
  --debian N         the containers' release, 12 or 13; default 12
  --executable FILE  Baton; default: the npm package on the official runtime,
                     and in user-mode Linux BATON_EXECUTABLE or a trial build
  --busy             run beside four busy loops
  --jobs N           how many clusters run at once; default ${CONTAINER_JOBS}, and with
                     --kernel one for every two processors
  --json FILE        store the results in this file
  --logs FOLDER      keep the logs of all cells there; default: those of failed
                     cells, in a temporary folder

Services:
${list(Object.keys(SERVICES))}Events:
${list(Object.keys(EVENTS))}
Exit status: 0 all passed, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  only: { type: "string", default: "*" },
  columns: { type: "string", default: "baton" },
  events: { type: "string", default: Object.keys(EVENTS).filter((name) => !EVENTS[name]!.isOptional).join() },
  kernel: { type: "boolean", default: false },
  debian: { type: "string", default: "12" },
  executable: { type: "string" },
  busy: { type: "boolean", default: false },
  jobs: { type: "string" },
  json: { type: "string" },
  logs: { type: "string" },
});

/** Starts a loop that ends with this process. Like a guest it has its own session, and so an equal share of the CPU. */
function busyLoop(): Deno.ChildProcess {
  return new Deno.Command("sh", {
    args: ["-c", `while kill -0 ${Deno.pid}; do :; done`],
    stderr: "null",
    detached: true,
  }).spawn();
}

function wantedCells(): Cell[] {
  const [columns, events] = [chosen(options.columns, COLUMNS), chosen(options.events, Object.keys(EVENTS))];
  const all = chosen(options.only, Object.keys(SERVICES)).flatMap((service) =>
    columns.flatMap((column) => events.map((event) => ({ service, column, event, busy: options.busy })))
  ).filter(exists);
  if (all.length === 0) refuse("these events don't apply to these services and columns");
  const cells = all.filter((cell) => (backEndOf(cell) === "kernel") === options.kernel);
  return cells.length > 0 ? cells : refuse(`these cells run ${options.kernel ? "without" : "only with"} --kernel`);
}

async function main(): Promise<number> {
  const [cells, release] = [wantedCells(), releaseOf(options.debian)];
  const jobs = whole("jobs", options.jobs ?? String(options.kernel ? KERNEL_JOBS : CONTAINER_JOBS));
  needRoot();
  await prepare(cells, release);
  await using parts = new AsyncDisposableStack();
  const executable = await executableOf(options.executable, parts, backEndOf(cells[0]!));
  const logs = await logDirectory(options.logs, parts);
  const run = { executable, release, logs, keepsAllLogs: options.logs !== undefined };
  const clusters = [...Map.groupBy(cells, ({ service, column }) => `${service} ${column}`).values()].flatMap((its) => [
    ...Map.groupBy(its, (_, index) => Math.floor(index / CELLS_PER_CLUSTER)).values(),
  ]);
  for (let loop = 0; options.busy && loop < 4; loop++) parts.use(busyLoop());
  const results: Result[] = [];
  await inLanes(clusters, jobs, async (cells, lane) => results.push(...await playCluster(cells, run, lane)));
  if (options.json) await Deno.writeTextFile(options.json, `${JSON.stringify(results, null, 2)}\n`);
  const findings = results.map((result) => judge(result, results));
  const passed = findings.filter(({ failed }) => failed.length === 0).length;
  console.log(`\n${tables(results)}\n`);
  for (const cell of cells) if (!find(results, cell)) console.log(`not measured: ${nameOf(cell)}`);
  console.log(`${findings.filter(({ missed }) => missed.length > 0).length} miss a reported target`);
  console.log(`${passed} passed, ${cells.length - passed} failed`);
  return passed === cells.length ? 0 : 1;
}

Deno.exit(await main());
