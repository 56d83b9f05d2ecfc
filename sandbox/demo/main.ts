/**
 * The demo: `deno task demo`. It runs real agents against a simulated EC2 and S3, injects failures, and shows the
 * result and duration of each step. It covers two topologies with two servers each, and both weak and strong votes.
 */
import type { Kind } from "./kind.ts";
import { join } from "node:path";
import { serveButtons } from "./buttons.ts";
import { logOf, tell } from "./chapters.ts";
import { tellWitness } from "./strong_vote.ts";
import { DemoCluster, EC2_LATENCY_MS } from "./cluster.ts";
import { goAhead } from "./priority.ts";
import { removeDirectory } from "./remove_directory.ts";
import { type Step, Story } from "./story.ts";
import { table } from "./table.ts";
import { taskOptions } from "./task_options.ts";

const TITLES: Record<Exclude<Kind, "three">, string> = {
  vip: "VIP control: a VPC route follows the active server (chapter 4 of the EXPRESSCLUSTER guide)",
  eip: "EIP control: an Elastic IP follows the active server (chapter 5 of the EXPRESSCLUSTER guide)",
  witness: "A strong vote: a network partition with a witness in an S3 bucket instead of a ping tie-breaker",
};

/** The machine counts as busy if the total CPU wait exceeds this, in milliseconds. */
const BUSY_MS = 2_000;

const colour = Deno.stdout.isTerminal() && !Deno.noColor;
const paint = (code: number, text: string) => colour ? `\x1b[${code}m${text}\x1b[0m` : text;

const USAGE = `deno task demo [--exit|--play] [--only vip|witness|eip] [--json FILE] [--keep]
               [--verbose]

Runs three clusters on this machine, with real agents and a simulated EC2 and
S3. Injects failures, and prints the outcome and duration of each step. Needs no
root, AWS account or configuration.

  --exit       exit after the last step; default: keep the clusters running
  --play       skip the steps: start one cluster, with buttons to inject faults
  --only NAME  run only this cluster
  --json FILE  write the measured times to this file
  --keep       keep the agents' files
  --verbose    also print each step's reason and timeline, and a table of times

Set BATON_DEMO_EXECUTABLE to run a compiled executable instead of the source.
Exit status: 0 all steps passed in time, 1 a step failed, 2 usage error.`;

/** The command-line options; see {@linkcode USAGE}. */
export interface DemoOptions {
  exit?: boolean | undefined;
  play?: boolean | undefined;
  json?: string | undefined;
  keep?: boolean | undefined;
  verbose?: boolean | undefined;
  only?: string | undefined;
}

/** Runs the demo, and returns the exit status. */
export async function demo(values: DemoOptions): Promise<number> {
  const kinds = (["vip", "witness", "eip"] as const).filter((kind) =>
    values.only === undefined || values.only === kind
  );
  goAhead();
  const directory = await Deno.makeTempDir({ prefix: "baton-demo-" });
  const clusters: DemoCluster[] = [];
  const steps: Step[] = [];
  let failure: unknown;
  const interrupted = new Promise<void>((resolve) => Deno.addSignalListener("SIGINT", resolve));
  if (values.play) return await playOnly(kinds.length === 1 ? kinds[0]! : "witness", directory, interrupted);
  try {
    for (const kind of kinds) {
      console.log(`\n${paint(1, TITLES[kind])}`);
      const cluster = await DemoCluster.make(kind, join(directory, kind));
      clusters.push(cluster);
      if (Deno.stdout.isTerminal()) {
        console.log(`Web consoles: ${cluster.machines.map(({ statusUrl }) => `${statusUrl}/console`).join(" ")}`);
      }
      const story = new Story(cluster, {
        happens: (text) => console.log(values.verbose ? `\n  ${text}` : `  ${firstMessage(text)}`),
        came: (step, active) => console.log(values.verbose || !step.ok ? fullResult(step) : briefResult(step, active)),
      });
      const told = kind === "witness" ? tellWitness(story) : tell(story);
      await Promise.race([told, interrupted.then(() => Promise.reject(new Error("interrupted")))]);
      steps.push(...story.steps);
      // A finished cluster would take CPU time from the next one.
      if (values.exit && story.steps.every(({ ok }) => ok)) await cluster.close();
    }
  } catch (thrown) {
    failure = thrown;
  }
  const overlaps = clusters.reduce((sum, { observer }) => sum + observer.overlaps, 0);
  const tolerated = clusters.reduce((sum, { observer }) => sum + observer.toleratedOverlaps, 0);
  const looks = clusters.reduce((sum, { observer }) => sum + observer.looks, 0);
  const ok = failure === undefined && steps.length > 0 && overlaps === 0 && steps.every((step) => step.ok);
  console.log(values.verbose ? `\n${table(steps)}\n` : "");
  console.log(
    `${steps.filter((step) => step.ok).length} of ${steps.length} steps passed, EC2 latency ${EC2_LATENCY_MS} ms; ` +
      `split brain in ${overlaps} of ${looks} samples` +
      (tolerated === 0 ? "." : `; not counted: ${tolerated} samples in the weak vote step, where it is expected.`),
  );
  const lateMs = steps.reduce((sum, step) => sum + step.lateMs, 0);
  if (lateMs > BUSY_MS) {
    console.log(
      `This machine was busy: the processes of the demo waited ${Math.round(lateMs / 1_000)} s for a processor. ` +
        "On an idle machine the times are shorter.",
    );
  }
  if (failure !== undefined) {
    console.log(`The demo was interrupted: ${failure instanceof Error ? failure.message : String(failure)}`);
  }
  if (values.json !== undefined) {
    await Deno.writeTextFile(
      values.json,
      `${
        JSON.stringify(
          { ok, overlaps, toleratedOverlaps: tolerated, looks, ec2LatencyMs: EC2_LATENCY_MS, steps },
          null,
          2,
        )
      }\n`,
    );
  }
  if (!ok) {
    for (const { machines } of clusters) {
      for (const machine of machines) console.log(`${machine.name}: ${await tail(logOf(machine.directory))}`);
    }
  }
  if (ok && !values.exit && Deno.stdin.isTerminal() && Deno.stdout.isTerminal()) {
    await play(clusters, interrupted);
  }
  await Promise.all(clusters.map((cluster) => cluster.close()));
  if (!values.keep && ok) await removeDirectory(directory);
  else console.log(`The demo's files are in ${directory}`);
  return ok ? 0 : 1;
}

function firstMessage(text: string): string {
  return text.replace(/(?<=\.) .*/, "");
}

/** Returns the result of a step that has passed, in one line. */
function briefResult({ milliseconds, outageMs }: Step, active: readonly string[]): string {
  const where = active.join(" and ") || "no server";
  const outage = outageMs > 0 ? `, outage ${outageMs} ms` : "";
  return `    ${paint(32, "ok")} after ${milliseconds} ms: active on ${where}${outage}`;
}

/** Returns the result of a step with its limit and reason, and the output of `baton why` after an outage. */
function fullResult({ ok, milliseconds, limitMs, lateMs, outageMs, reason, carrier: activeServer, why }: Step): string {
  const mark = ok ? paint(32, "ok") : paint(31, "FAILED");
  const outage = outageMs > 0 ? `, clients waited ${outageMs} ms` : "";
  const late = lateMs > 0 ? `, plus ${lateMs} ms for CPU load` : "";
  const timeline = outageMs > 0 || activeServer === null ? `\n\n${why.replaceAll(/^(?=.)/gm, "    ")}` : "";
  return `  ${mark} after ${milliseconds} ms (limit ${limitMs} ms${late})${outage}: ${reason}${timeline}`;
}

/** Serves the page of fault buttons until `interrupted`. */
async function play(clusters: readonly DemoCluster[], interrupted: Promise<void>): Promise<void> {
  await using buttons = serveButtons(clusters);
  console.log(`\nRunning until Ctrl-C. Open this page to reach the consoles and inject faults:\n  ${buttons.url}`);
  await interrupted;
}

async function playOnly(kind: Kind, directory: string, interrupted: Promise<void>): Promise<number> {
  const cluster = await DemoCluster.make(kind, directory);
  try {
    for (const machine of cluster.machines) machine.start();
    await play([cluster], interrupted);
    return 0;
  } finally {
    await cluster.close();
    await removeDirectory(directory);
  }
}

async function tail(path: string): Promise<string> {
  const text = await Deno.readTextFile(path).catch(() => "no log");
  return `last lines of ${path}\n${text.split("\n").slice(-25).join("\n")}`;
}

if (import.meta.main) {
  const [flag, text] = [{ type: "boolean" }, { type: "string" }] as const;
  Deno.exit(
    await demo(taskOptions(USAGE, { exit: flag, play: flag, json: text, keep: flag, verbose: flag, only: text })),
  );
}
