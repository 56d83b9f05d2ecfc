/**
 * A soak test that looks for leaks. Two lab networks get random faults all the time. Their agents are often killed, so
 * two more clusters have long-lived agents and move their group every ten seconds: one on the runtime of the
 * executable, and one on that of a release.
 *
 * @module
 */
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { inDirectory } from "../../tests/kit/directory.ts";
import { sleep } from "../../tests/kit/wait.ts";
import type { Episode } from "../../tests/lab/network/random_faults/episode.ts";
import type { LocalAgent } from "../measure/local_agent.ts";
import { onThisDeno } from "../measure/on_this_deno.ts";
import { usageOf } from "../measure/usage.ts";
import type { Bench } from "../part.ts";
import { curves } from "../report/charts.ts";
import { slopeOf } from "./slope.ts";
import { startTrio, TRIO } from "./trio.ts";

const LAB = fileURLToPath(new URL("../../tests/lab/network/main.ts", import.meta.url));
const MOVES_A_MINUTE = 6;
const FAULTS = "drawn faults";

const WATCHED = {
  residentMb: "MB resident",
  files: "open files",
  threads: "threads",
  journalMb: "MB of journal",
  historyMb: "MB of history",
} as const;

type Sample = Record<keyof typeof WATCHED, number>;

/** Runs for two hours, and samples each agent every minute. */
export function soak(bench: Bench): Promise<void> {
  return inDirectory((directory) => soakIn(directory, bench));
}

async function soakIn(directory: string, { executable, report, minutes = 120 }: Bench): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const clusters = new Map([
    ["moves", await startTrio(stack, executable, "fast")],
    [`moves, Deno ${Deno.version.deno}`, await startTrio(stack, await onThisDeno(stack), "fast")],
  ]);
  const json = join(directory, "lab.json");
  // Each of two networks gets half of them, and no fault takes less than two seconds.
  const args = [
    "run",
    "-A",
    LAB,
    `--faults=${60 * minutes}`,
    "--seed=1",
    `--executable=${executable}`,
    `--json=${json}`,
  ];
  const lab = new Deno.Command(Deno.execPath(), { args, env: { TMPDIR: directory }, stdin: "null", stdout: "null" })
    .spawn();
  let labRuns = true;
  const labEnded = lab.status.then(() => labRuns = false);
  const samples = new Map([FAULTS, ...clusters.keys()].map((name) => [name, [] as Sample[]]));
  const failedMoves: string[] = [];
  try {
    for (let move = 1; move <= minutes * MOVES_A_MINUTE; move++) {
      const moved = [...clusters.values()].map(([agent]) =>
        agent!.runCommand("move", "web", TRIO[move % TRIO.length]!).catch((error) =>
          void failedMoves.push(error.message)
        )
      );
      await Promise.all([...moved, sleep(60_000 / MOVES_A_MINUTE)]);
      if (move % MOVES_A_MINUTE !== 0) continue;
      for (const [name, agents] of clusters) samples.get(name)!.push(largest(agents));
      if (labRuns) samples.get(FAULTS)!.push(largest(agentsIn(directory)));
    }
  } finally {
    if (labRuns) lab.kill();
    await labEnded;
  }
  const { episodes }: { episodes: Episode[] } = JSON.parse(await Deno.readTextFile(json));
  const failed = episodes.filter(({ problems }) => problems.length > 0);
  for (const { number, fault, problems, starvedMs, journal } of failed) {
    console.log(`fault ${number} (${fault}): ${problems.join("; ")}`);
    console.log(`The service waited up to ${starvedMs} ms for a processor.\n${journal.join("\n")}`);
  }
  report.add({
    what: "faults that did not end as they must",
    who: `${episodes.length} drawn`,
    unit: "",
    values: [failed.length],
  });
  // An agent that has no history would look better than it is.
  const [idle] = [...samples].find(([, all]) => all.every(({ historyMb }) => historyMb === 0)) ?? [];
  if (idle !== undefined) throw new Error(`the agents of "${idle}" have written no history`);
  for (const message of failedMoves) console.log(message);
  report.add({ what: "minutes with faults", who: `of ${minutes}`, unit: "", values: [samples.get(FAULTS)!.length] });
  report.add({ what: "moves that failed", who: "both clusters", unit: "", values: [failedMoves.length] });
  for (const [name, agents] of clusters) {
    const who = `${minutes * MOVES_A_MINUTE} ${name}`;
    const lost = agents.flatMap((agent) => agent.journal()).filter(({ kind }) => kind === "lease-lost");
    report.add({ what: "leases lost", who, unit: "", values: [lost.length] });
    report.add({ what: "heartbeats missed, at most", who, unit: "", values: [await missedHeartbeats(agents)] });
    const late = (await Promise.all(agents.map((agent) => agent.status()))).flatMap(({ lateBy = [] }) => lateBy);
    report.add({ what: "latest step", who, unit: "ms", values: [Math.max(0, ...late.map(({ worstMs }) => worstMs))] });
  }
  const panels = Object.entries(WATCHED).map(([key, title]) => ({
    title,
    along: "minutes",
    curves: [...samples].map(([name, all]) => ({
      name,
      points: all.map((sample, index) => [index + 1, sample[key as keyof Sample]] as const),
    })),
  }));
  for (const { title, curves } of panels) {
    for (const { name, points } of curves) {
      // Skip the first half, in which the runtime compiles and its heap reaches its size.
      const { slope, error } = slopeOf(points.slice(points.length >> 1));
      report.add({
        what: `${title}: growth in an hour`,
        who: `${name} (± ${(60 * error).toFixed(2)})`,
        unit: "",
        values: [60 * slope],
      });
    }
  }
  await report.draw("soak", curves(`The largest agent in each of ${minutes} minutes`, panels));
}

/** Returns the number of engine steps that may have been late by more than a heartbeat interval. */
async function missedHeartbeats(agents: readonly LocalAgent[]): Promise<number> {
  let missed = 0;
  for (const agent of agents) {
    const { count, within } = (await agent.status()).lateness!;
    missed += count - within.findLast(({ ms }) => ms <= TIMING_PRESETS.fast.intervalMs)!.count;
  }
  return missed;
}

/** Returns the running agents whose files are below `directory`. */
function agentsIn(directory: string): { pid: number; directory: string }[] {
  return [...Deno.readDirSync("/proc")].filter(({ name }) => /^\d+$/.test(name)).flatMap(({ name }) => {
    const [, command, , file = ""] = unlessGone(() => Deno.readTextFileSync(`/proc/${name}/cmdline`))?.split("\0") ??
      [];
    return command === "run" && file.startsWith(directory) ? [{ pid: Number(name), directory: dirname(file) }] : [];
  });
}

function largest(agents: readonly { pid: number; directory: string }[]): Sample {
  const all = agents.flatMap(({ pid, directory }) =>
    unlessGone(
      () => [{ ...usageOf([pid]), journalMb: sizeMb(directory, "journal"), historyMb: sizeMb(directory, "history") }],
    ) ?? []
  );
  const most = (key: string) => Math.max(0, ...all.map((sample) => sample[key as keyof Sample]));
  return Object.fromEntries(Object.keys(WATCHED).map((key) => [key, most(key)])) as Sample;
}

function sizeMb(directory: string, beginning: string): number {
  const state = join(directory, "state");
  return [...Deno.readDirSync(state)].filter(({ name }) => name.startsWith(beginning))
    .reduce((sum, { name }) => sum + Deno.statSync(join(state, name)).size / 2 ** 20, 0);
}

/** Ignores errors from a process that is gone: a fault may kill it at any moment. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
