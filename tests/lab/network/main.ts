/**
 * `deno task suite tests/lab/network`: real agents in network namespaces, with real addresses, pings and link failures.
 * See `README.md`.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { linesOf, signalTo } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import type { Episode } from "./random_faults/episode.ts";
import { describeFailedEpisode, describeLoad, distributions, distributionTable } from "./random_faults/report.ts";
import type { Kill } from "./kills.ts";
import { AWS, hostsOf, KINDS, LABELS } from "./kinds.ts";
import { kindOf, type LaneOrder, type LaneResult, type Work } from "./lane.ts";
import { Network, removeNamespaces } from "./network.ts";
import { select, type Selection } from "./selection.ts";
import { table } from "./table.ts";
import { ensureTools } from "../../kit/tools.ts";
import { needRoot, refuse } from "../services/options.ts";
import type { Row } from "./trial.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";

const LANE = fileURLToPath(new URL("./lane.ts", import.meta.url));
/** How many networks share the kills. */
const KILL_LANES = 3;
const START_APART_MS = 4_000;
/** The timeout of a lane, per run. It allows for a busy machine. */
const LANE_MS = 600_000;
/** The additional timeout for each random fault. */
const RANDOM_FAULT_TIMEOUT_MS = 30_000;

const USAGE = `deno task suite tests/lab/network [--only FAULT] [--runs N] [--seed N] ...
deno task suite tests/lab/network --faults N [--from N] [--seed N] ...

Runs real agents in network namespaces, with real addresses, pings and cuts
(tests/lab/network/README.md). Needs Linux and root.

  --only FAULT       only faults with this text in their name, or those of one
                     cluster, such as "baton 2+w"
  --runs N           how often; default 1
  --kills N          kills at drawn moments in each run; default 50
  --faults N         N random faults instead of the listed ones
  --from N           the number of the first random fault; default 0
  --networks N       how many networks share the random faults, or those of
                     one cluster; default 2
  --seed N           draws the same faults again
  --json FILE        write the figures to this file
  --executable PATH  use this executable instead of the source
  --keep             keep the files of the agents

Exit status: 0 all passed, 1 not all, 2 usage error.`;

const values = taskOptions(USAGE, {
  json: { type: "string" },
  only: { type: "string" },
  runs: { type: "string", default: "1" },
  kills: { type: "string", default: "50" },
  seed: { type: "string" },
  faults: { type: "string" },
  from: { type: "string", default: "0" },
  networks: { type: "string", default: "2" },
  executable: { type: "string" },
  keep: { type: "boolean", default: false },
});

/** The prefix of the names of everything that this run creates. */
const prefix = `lab${Deno.pid}`;

/** Distributes the listed faults of one cluster over several networks. */
function distribute(work: Work, networks: number): Work[][] {
  if (work.kind !== "faults") return [[work]];
  return Array.from(
    { length: Math.min(networks, work.faults.length) },
    (_, lane) => [{ ...work, faults: work.faults.filter((_, index) => index % networks === lane) }],
  );
}

class Lab {
  readonly rows: Row[] = [];
  readonly kills: Kill[] = [];
  readonly episodes: Episode[] = [];
  readonly failures: string[] = [];
  looks = 0;
  readonly #children = new Set<Deno.ChildProcess>();
  readonly #stop = new AbortController();

  constructor(private readonly directory: string, private readonly runs: number, private readonly seed: number) {}

  async run({ faults, hasKills }: Selection, networks: number, kills: number): Promise<void> {
    const tables = faults.map(({ cluster, names }): Work => ({
      kind: "faults",
      cluster,
      faults: names,
      runs: this.runs,
    }));
    const first = tables.length === 1 ? distribute(tables[0]!, networks) : tables.map((work) => [work]);
    const share = Math.ceil((kills * this.runs) / KILL_LANES);
    const then: Work[][] = [];
    if (hasKills) {
      for (let lane = 0, left = kills * this.runs; left > 0; lane++, left -= share) {
        then.push([{ kind: "kills", seed: this.seed + lane, count: Math.min(share, left) }]);
      }
    }
    // The faults of the table are measured, so little else runs beside them; the kills only have to be survived.
    await this.#runInParallel(first, "a");
    await this.#runInParallel(then, "b");
  }

  /** Runs `count` random faults from number `from` on, distributed over several networks. */
  async runRandom(count: number, from: number, networks: number): Promise<void> {
    const works = Array.from({ length: Math.min(networks, count) }, (_, lane): Work[] => {
      const numbers = Array.from({ length: count }, (_, index) => from + index);
      return [{
        kind: "drawn",
        seed: this.seed,
        numbers: numbers.filter((number) => (number - from) % networks === lane),
      }];
    });
    await this.#runInParallel(works, "d");
  }

  /** Runs lanes in parallel, with staggered starts, because a start takes processor time from the measurements. */
  async #runInParallel(works: readonly (readonly Work[])[], letter: string): Promise<void> {
    await Promise.all(works.map(async (ones, index) => {
      await sleep(index * START_APART_MS);
      for (const [place, work] of ones.entries()) await this.#lane(`${letter}${index}${place}`, work);
    }));
  }

  /** Kills all lanes at once. */
  abort(): void {
    this.#stop.abort();
    for (const { pid } of this.#children) signalTo(pid, "SIGKILL");
  }

  async #lane(name: string, work: Work): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const network = await Network.make(`${prefix}${name}`, hostsOf(kindOf(work)));
    const directory = join(this.directory, name);
    await Deno.mkdir(directory);
    const executable = values.executable === undefined ? {} : { executable: await Deno.realPath(values.executable) };
    const order: LaneOrder = { network: network.plan(), directory, work, ...executable };
    const child = new Deno.Command("ip", {
      args: [
        ...["netns", "exec", network.namespace(AWS.name)],
        ...[Deno.execPath(), "run", "-A", "-q", LANE, JSON.stringify(order)],
      ],
      stdin: "null",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    this.#children.add(child);
    const limitMs = work.kind === "drawn"
      ? LANE_MS + RANDOM_FAULT_TIMEOUT_MS * work.numbers.length
      : LANE_MS * this.runs;
    const limit = setTimeout(() => signalTo(child.pid, "SIGKILL"), limitMs);
    try {
      for await (const line of linesOf(child.stdout)) this.#hear(JSON.parse(line) as LaneResult);
      const { code } = await child.status;
      if (code !== 0 && !this.#stop.signal.aborted) {
        this.failures.push(`the lane ${name} (${work.kind}) ended with ${code}`);
      }
    } finally {
      clearTimeout(limit);
      this.#children.delete(child);
    }
  }

  #hear(result: LaneResult): void {
    if ("row" in result) {
      const { row } = result;
      this.rows.push(row);
      const answer = row.problems.length === 0 ? "ok" : `FAILED: ${row.problems.join("; ")}`;
      console.log(`  ${row.system}, ${row.fault}: outage ${row.outageMs} ms; ${row.carried}: ${answer}`);
    } else if ("kill" in result) {
      const { kill } = result;
      this.kills.push(kill);
      const answer = kill.problems.length === 0
        ? `nothing left after ${kill.goneMs} ms`
        : `FAILED: ${kill.problems.join("; ")}`;
      console.log(
        `  kill ${this.kills.length}: ${kill.victim} ${kill.atMs} ms into ${kill.phase}, had ${kill.had}: ${answer}`,
      );
    } else if ("episode" in result) {
      const { episode } = result;
      this.episodes.push(episode);
      const outages = episode.outages.map(({ lastedMs }) => `${lastedMs} ms`).join(" and ") || "none";
      console.log(
        `  ${this.episodes.length}: fault ${episode.number}, ${episode.fault}: outage ${outages}; ${episode.carried}: ` +
          (episode.problems.length === 0 ? "ok" : `FAILED: ${episode.problems.join("; ")}`),
      );
      if (episode.problems.length > 0) console.log(describeFailedEpisode(episode, this.seed));
    } else if ("looks" in result) this.looks += result.looks;
    else this.failures.push(result.failure);
  }
}

async function main(): Promise<number> {
  let selection: Selection;
  try {
    selection = select(values.only);
  } catch (error) {
    refuse((error as Error).message);
  }
  if (values.only !== undefined && values.faults !== undefined) refuse("--only and --faults exclude each other");
  const runs = Number(values.runs);
  const faults = values.faults === undefined ? undefined : Number(values.faults);
  const from = Number(values.from);
  const networks = Number(values.networks);
  const kills = Number(values.kills);
  const seed = values.seed === undefined ? crypto.getRandomValues(new Uint32Array(1))[0]! : Number(values.seed);
  if (!Number.isSafeInteger(runs) || runs < 1 || !Number.isSafeInteger(seed)) {
    refuse("--runs and --seed are whole numbers; --runs is at least 1");
  }
  const counts = [...(faults === undefined ? [] : [faults]), networks, kills, from + 1];
  if (counts.some((count) => !Number.isSafeInteger(count) || count < 1)) {
    refuse("--faults, --kills and --networks are whole numbers of at least 1, --from is at least 0");
  }
  needRoot();
  await ensureTools();
  const directory = await Deno.makeTempDir({ prefix: "baton-lab-" });
  const lab = new Lab(directory, runs, seed);
  let interrupted = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => {
      interrupted = true;
      lab.abort();
    });
  }
  const startedMs = performance.now();
  try {
    if (faults === undefined) await lab.run(selection, networks, kills);
    else {
      console.log(`${faults} drawn faults, seed ${seed}`);
      await lab.runRandom(faults, from, networks);
      if (lab.episodes.length < faults && !interrupted) {
        lab.failures.push(`${lab.episodes.length} of ${faults} faults were carried out`);
      }
    }
  } catch (error) {
    lab.failures.push(error instanceof Error ? error.message : String(error));
  }
  lab.abort();
  await sleep(50);
  await removeNamespaces(prefix);
  const order = ({ system }: Row) => KINDS.map((kind) => LABELS[kind]).indexOf(system);
  const rows = lab.rows.toSorted((a, b) => order(a) - order(b));
  const badKills = lab.kills.filter(({ problems }) => problems.length > 0);
  if (rows.length > 0) console.log(`\n${table(rows)}\n`);
  if (lab.kills.length > 0) {
    console.log(
      `${lab.kills.length} kills (seed ${seed}): after ${lab.kills.length - badKills.length} nothing was left.`,
    );
  }
  const outages = distributions(lab.episodes);
  if (lab.episodes.length > 0) {
    console.log(`\n${distributionTable(outages)}\n\nseed ${seed}; ${describeLoad(lab.episodes)}`);
  }
  console.log(`${lab.looks} looks at who carries, ${Math.round((performance.now() - startedMs) / 1_000)} s.`);
  for (const failure of lab.failures) console.log(`FAILED: ${failure}`);
  const judged = [...rows, ...lab.kills, ...lab.episodes];
  const bad = judged.filter(({ problems }) => problems.length > 0).length;
  const failed = bad + lab.failures.length;
  const passed = judged.length - bad;
  if (values.json !== undefined) {
    const { kills, failures, looks } = lab;
    const episodes = lab.episodes.toSorted((a, b) => a.number - b.number);
    await Deno.writeTextFile(
      values.json,
      `${JSON.stringify({ passed, failed, seed, looks, rows, kills, outages, episodes, failures }, null, 2)}\n`,
    );
  }
  if (failed === 0 && !interrupted && !values.keep) await Deno.remove(directory, { recursive: true });
  else console.log(`Files of the lab: ${directory}`);
  console.log(`${passed} passed, ${failed} failed`);
  return failed > 0 || interrupted ? 1 : 0;
}

Deno.exit(await main());
