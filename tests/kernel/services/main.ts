/** `deno task lab:services`: real services on real kernels under faults and routine work, judged by their clients. */
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { buildExecutable } from "../../build/executable.ts";
import { run } from "../../lab/commands.ts";
import { ensureTools, unfit } from "../../lab/tools.ts";
import { JOB } from "../lab/guest.ts";
import { GUEST_TOOLS } from "../lab/guests.ts";
import { rootImage } from "../lab/image.ts";
import { inNamespace } from "../lab/namespace.ts";
import { EVENTS } from "./events.ts";
import { type Cell, exists, find, judge, nameOf, type Result } from "./judge.ts";
import { COLUMNS } from "./manager.ts";
import { load, RECORDED, render, tables } from "./scorecard.ts";
import { RECIPE, SERVICES } from "./services.ts";
import type { Job } from "./worker.ts";

/** Far longer than a cell takes that goes wrong, with a new site after it. */
const CELL_MS = 15 * 60_000;
const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));

const list = (names: readonly string[]): string => names.join(", ").replace(/(.{1,75})(?: |$)/g, "  $1\n");

const USAGE = `deno task lab:services [--only NAMES] [--columns NAMES] [--events NAMES] ...

Takes Debian's services through faults and routine work on real kernels with
systemd, and measures what their clients see. Needs what deno task lab:kernel
needs, and builds a second, larger image.

  --only NAMES       these services, with commas between them; default: all
  --columns NAMES    ${COLUMNS.join(", ")}; default: main
  --events NAMES     in this order; NAME* is a prefix; default: all
  --executable FILE  Baton; default: BATON_EXECUTABLE, or a new build
  --busy             run beside four busy loops
  --jobs N           how many clusters run at once; default 2
  --clusters N       clusters for each service and column; default 1
  --record           store each result in scorecard.json and docs/scorecard.md
  --missing          leave out the cells that are recorded
  --render           only renew docs/scorecard.md from scorecard.json
  --json FILE        store each result in this file too
  --logs FOLDER      keep the logs of all cells there; default: those of failed
                     cells, in a temporary folder

Services:
${list(Object.keys(SERVICES))}Events:
${list(Object.keys(EVENTS))}
Exit status: 0 all passed, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  only: { type: "string", default: "*" },
  columns: { type: "string", default: "main" },
  events: { type: "string", default: "*" },
  executable: { type: "string" },
  busy: { type: "boolean", default: false },
  jobs: { type: "string", default: "2" },
  clusters: { type: "string", default: "1" },
  record: { type: "boolean" },
  missing: { type: "boolean" },
  render: { type: "boolean" },
  json: { type: "string" },
  logs: { type: "string" },
});

function refuse(why: string): never {
  console.error(why);
  Deno.exit(2);
}

function chosen<Name extends string>(given: string, all: readonly Name[]): Name[] {
  const names = given.split(",").flatMap((word) => {
    const found = all.filter((name) => word.endsWith("*") ? name.startsWith(word.slice(0, -1)) : name === word);
    return found.length > 0 ? found : refuse(`there is no "${word}"; these exist:\n${list(all).trimEnd()}`);
  });
  return [...new Set(names)];
}

function count(option: "jobs" | "clusters"): number {
  const value = Number(options[option]);
  return Number.isSafeInteger(value) && value >= 1 ? value : refuse(`--${option} is a whole number of at least 1`);
}

/** Returns the executable for these cells; nothing if none of them runs Baton. */
async function executableFor(cells: readonly Cell[], parts: AsyncDisposableStack): Promise<string> {
  const [release, main] = ["0.2.0", "main"].map((name) => cells.some(({ column }) => column === name));
  const given = options.executable && resolve(options.executable);
  if (release && (main || !given || !(await run([given, "version"])).includes("baton 0.2.0 "))) {
    refuse("the column 0.2.0 needs --executable with that release, and can't run together with main");
  }
  return given ?? (main ? parts.adopt(await buildExecutable(), (built) => built.remove()).path : "");
}

/** Starts a loop that ends with this process. Like a guest it has its own session, and so an equal share of the CPU. */
function busyLoop(): Deno.ChildProcess {
  return new Deno.Command("sh", {
    args: ["-c", `while kill -0 ${Deno.pid}; do :; done`],
    stderr: "null",
    detached: true,
  }).spawn();
}

/** Plays each cluster in a namespace of its own. A cell that could not be measured is missing in the answer. */
async function playAll(cells: readonly Cell[], jobs: number, clusters: number): Promise<Result[]> {
  await using parts = new AsyncDisposableStack();
  const executable = await executableFor(cells, parts);
  const claims = parts.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const results = join(claims, "results.json");
  const files = [results, ...options.record ? [RECORDED] : [], ...options.json ? [options.json] : []];
  const logs = options.logs ?? `${claims}-logs`;
  const groups = [...Map.groupBy(cells, ({ service, column }) => `${service} ${column}`).values()];
  const left = Array.from({ length: clusters }, () => groups).flat();
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, () => left.length = 0);
  for (let loop = 0; options.busy && loop < 4; loop++) parts.use(busyLoop());
  await Promise.all(Array.from({ length: jobs }, async (_, number) => {
    for (let cells; (cells = left.shift()) !== undefined;) {
      const job: Job = { cells, claims, files, logs, keepsAllLogs: options.logs !== undefined };
      const env = { BATON_EXECUTABLE: executable, [JOB]: String(number) };
      await inNamespace(["run", "-A", "-q", WORKER, JSON.stringify(job)], env, "inherit", cells.length * CELL_MS);
    }
  }));
  return await load(results);
}

async function main(): Promise<number> {
  if (options.render) return await render().then(() => 0);
  const [columns, events] = [chosen(options.columns, COLUMNS), chosen(options.events, Object.keys(EVENTS))];
  const wanted = chosen(options.only, Object.keys(SERVICES)).flatMap((service) =>
    columns.flatMap((column) => events.map((event) => ({ service, column, event, busy: options.busy })))
  ).filter(exists);
  if (wanted.length === 0) refuse("these events don't apply to these services and columns");
  const [jobs, clusters] = [count("jobs"), count("clusters")];
  const reason = unfit();
  if (reason !== undefined) refuse(reason);
  await ensureTools({ ...GUEST_TOOLS, etcd: "etcd-server" });
  await rootImage(RECIPE);
  const recorded = await load(RECORDED);
  const cells = wanted.filter((cell) => !options.missing || !find(recorded, cell));
  const results = await playAll(cells, jobs, clusters);
  const findings = results.map((result) => judge(result, [...recorded, ...results]));
  const passed = findings.filter(({ failed }) => failed.length === 0).length;
  const failed = cells.length - passed;
  console.log(`\n${tables(results, recorded)}\n`);
  for (const cell of cells) if (!find(results, cell)) console.log(`not measured: ${nameOf(cell)}`);
  console.log(`${findings.filter(({ missed }) => missed.length > 0).length} miss a reported target`);
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

Deno.exit(await main());
