/**
 * The cost of an agent as the cluster grows, and the time that many groups take.
 *
 * @module
 */
import { join } from "node:path";
import { freePort } from "../../sandbox/demo/ports.ts";
import { signalTo } from "../../tests/kit/commands.ts";
import { happensWithin, sleep } from "../../tests/kit/wait.ts";
import { bytesByOwner } from "../measure/heap_owners.ts";
import { LocalAgent } from "../measure/local_agent.ts";
import { onThisDeno, SNAPSHOT_SIGNAL } from "../measure/on_this_deno.ts";
import type { Bench } from "../part.ts";
import { curves, type Panel } from "../report/charts.ts";
import { type Cost, costOf, type Size } from "./large_cluster.ts";
import { manyGroups, RESOURCES } from "./many_groups.ts";

/** Long enough for all that an agent does once a minute. In milliseconds. */
const WATCH_MS = 60_000;

const SMALL: Size = { servers: 2, groups: 1, monitors: 0, activeGroups: 1 };
const LARGE: Size = { servers: 32, groups: 100, monitors: 500, activeGroups: 4 };
/** Each curve begins at the small cluster and changes one number. */
const STEPS = { servers: [8, 32], groups: [25, 100], monitors: [100, 500] } as const;

/** Measures one agent among fake servers. */
export async function scale({ executable, report }: Bench): Promise<void> {
  const measure = (size: Size) => costOf(executable, size, WATCH_MS);
  const add = ({ servers, groups, monitors, activeGroups }: Size, { cpuPercent, residentMb, latenessMs }: Cost) => {
    const who = `${servers} servers, ${activeGroups} of ${groups} groups here, ${monitors} monitors`;
    report.add({ what: "one core", who, unit: "%", values: [cpuPercent] });
    report.add({ what: "memory", who, unit: "MB", values: [residentMb] });
    report.add({ what: "lateness, at most", who, unit: "ms", values: [latenessMs] });
  };
  const [small, large] = [await measure(SMALL), await measure(LARGE)];
  add(SMALL, small);
  add(LARGE, large);
  const all = { ...LARGE, activeGroups: LARGE.groups };
  add(all, await measure(all));
  const panels: Panel[] = [];
  for (const along of ["servers", "groups", "monitors"] as const) {
    const costs = [small, ...await Promise.all(STEPS[along].map((count) => measure({ ...SMALL, [along]: count })))];
    const counts = [SMALL[along], ...STEPS[along]];
    for (const [of, title] of [["cpuPercent", "% of one core"], ["residentMb", "MB resident"]] as const) {
      panels.push({ title, along, curves: [{ name: "", points: costs.map((cost, at) => [counts[at]!, cost[of]]) }] });
    }
  }
  await report.draw("scale", curves("One agent at timing: standard", panels));
}

/** Shows who owns the heap of an agent's main thread. An executable can't write a snapshot, so its bundle runs. */
export async function heap({ testbed, report }: Bench): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const program = await onThisDeno(stack);
  const snapshot = async (who: string, { pid, directory }: LocalAgent) => {
    const path = join(directory, "agent.heapsnapshot");
    signalTo(pid, SNAPSHOT_SIGNAL);
    await happensWithin(WATCH_MS, () => Deno.stat(path).then(Boolean, () => false), 250);
    for (const [what, bytes] of bytesByOwner(JSON.parse(await Deno.readTextFile(path)))) {
      report.add({ what, who, unit: "MB", values: [bytes / 2 ** 20] });
    }
  };
  for (const size of [SMALL, LARGE]) {
    await costOf(program, size, 1_000, (agent) => snapshot(`${size.servers} servers`, agent));
  }
  const yaml = `servers: { server1: { interconnect: "127.0.0.1:${freePort()}" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { zone: { type: aws-az, interval: 1s } }
`;
  const agent = stack.use(await LocalAgent.start(program, "server1", yaml, testbed.sandbox.env("server1")));
  await agent.logged("online");
  await sleep(WATCH_MS / 2);
  await snapshot("one server, with EC2", agent);
}

/** Measures the start and the failover of a hundred groups. */
export async function groups({ testbed, executable, before, report }: Bench): Promise<void> {
  const measure = async (program: string, type: keyof typeof RESOURCES, who: string) => {
    const { onlineMs, failoverMs } = await manyGroups(testbed, program, 100, type);
    report.add({ what: "100 groups online", who, unit: "ms", values: [onlineMs] });
    report.add({ what: "100 groups failed over, after the detection time", who, unit: "ms", values: [failoverMs] });
  };
  for (const type of Object.keys(RESOURCES) as (keyof typeof RESOURCES)[]) await measure(executable, type, type);
  if (before !== undefined) await measure(before, "script", "script, before");
}
