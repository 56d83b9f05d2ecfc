/**
 * Measures clusters in which all servers are real agents. The fake servers speak only the current protocol, so this is
 * the way to compare with an earlier executable.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import { sleep } from "../../tests/kit/wait.ts";
import { LocalAgent, onlineSince } from "../measure/local_agent.ts";
import { onThisDeno } from "../measure/on_this_deno.ts";
import { usageDuring } from "../measure/usage.ts";
import type { Bench } from "../part.ts";
import type { Testbed } from "../peers/testbed.ts";
import type { Figure } from "../report/figure.ts";

/** A cluster. */
export interface Shape {
  servers: number;
  groups: number;
  timing: "standard" | "fast";
  /** True if it has a monitor that calls EC2. */
  aws?: true;
}

const SMALL: readonly Shape[] = [
  { servers: 2, groups: 1, timing: "standard" },
  { servers: 2, groups: 1, timing: "standard", aws: true },
  { servers: 3, groups: 1, timing: "fast" },
];
/** The largest cluster. */
export const LARGE: Shape = { servers: 16, groups: 100, timing: "standard" };

const LARGE_RUNS = 3;

/** The time for the start, and the time in which the agents are watched afterwards. In milliseconds. */
const WARM_MS = 60_000;
const WATCH_MS = 30_000;

type Result = Awaited<ReturnType<typeof measure>>;

/** The figures of a cluster. */
const FIGURES: readonly [what: string, unit: Figure["unit"], of: (result: Result) => number[]][] = [
  ["one core", "%", ({ cpu }) => cpu],
  ["memory", "MB", ({ memory }) => memory],
  ["all online after", "ms", ({ onlineMs }) => onlineMs === undefined ? [] : [onlineMs]],
  ["groups online after a minute", "", ({ online }) => [online]],
  ["agents that fail", "", ({ failed }) => [failed]],
  ["leases lost", "", ({ lost }) => [lost]],
];

/** Reports what each agent uses, and whether the clusters run their groups. */
export async function agents({ executable, before, testbed, report }: Bench): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const official = await onThisDeno(stack);
  const programs = Object.entries({ now: executable, [`Deno ${Deno.version.deno}`]: official, ...defined({ before }) });
  // The small ones leave the machine idle, so they run side by side.
  const small = SMALL.flatMap((shape) => programs.map(([when, program]) => measure(testbed, program, shape, when)));
  const results = await Promise.all(small);
  for (const [when, program] of programs) {
    const runs = program === executable ? LARGE_RUNS : 1;
    for (let run = 0; run < runs; run++) results.push(await measure(testbed, program, LARGE, when));
  }
  for (const [what, unit, of] of FIGURES) {
    for (const [who, runs] of Map.groupBy(results, ({ who }) => who)) {
      const values = runs.flatMap(of);
      if (values.length > 0) report.add({ what, who, unit, values });
    }
  }
}

/** Returns the names of a cluster's servers. */
export function serverNames({ servers }: Shape): string[] {
  return Array.from({ length: servers }, (_, index) => `server${index + 1}`);
}

/** Returns the configuration of a cluster on free ports of the loopback address. */
export function clusterFile(shape: Shape): string {
  let yaml = `timing: ${shape.timing}\nservers:\n`;
  for (const name of serverNames(shape)) yaml += `  ${name}: { interconnect: "127.0.0.1:${freePort()}" }\n`;
  yaml += "groups:\n";
  for (let n = 0; n < shape.groups; n++) {
    yaml += `  group${n}: { resources: { app${n}: { type: script, start: ["true"], stop: ["true"] } } }\n`;
  }
  return shape.aws ? `${yaml}monitors: { zone: { type: aws-az } }\n` : yaml;
}

async function measure({ sandbox }: Testbed, executable: string, shape: Shape, when: string) {
  const { servers, groups, timing, aws } = shape;
  const [names, yaml] = [serverNames(shape), clusterFile(shape)];
  await using stack = new AsyncDisposableStack();
  // Stop them together: one at a time, each would hand its groups to the next.
  const all = stack.adopt([] as LocalAgent[], async (all) => {
    await Promise.all(all.map((agent) => agent[Symbol.asyncDispose]()));
  });
  const who = `${servers} servers, ${groups === 1 ? "1 group" : `${groups} groups`}, ${timing}${
    aws ? ", AWS" : ""
  }, ${when}`;
  const startedMs = Date.now();
  for (const name of names) all.push(await LocalAgent.start(executable, name, yaml, aws && sandbox.env(name)));
  await sleep(startedMs + WARM_MS - Date.now());
  const since = all.flatMap((agent) => onlineSince(agent.journal()));
  // In a cluster that is too much for the machine, agents exit or don't respond. That is a result too.
  const samples = await Promise.allSettled(all.map(({ pid }) => usageDuring([pid], WATCH_MS)));
  const used = samples.flatMap((sample) => sample.status === "fulfilled" ? [sample.value] : []);
  const failures = await Promise.all(all.map((agent) => agent.failure()));
  for (const [index, why] of failures.entries()) if (why) console.log(`${who}: ${names[index]}: ${why}`);
  return {
    who,
    cpu: used.map(({ cpuPercent }) => cpuPercent),
    memory: used.map(({ residentMb }) => residentMb),
    online: since.length,
    onlineMs: since.length === groups ? Math.max(...since) - startedMs : undefined,
    failed: failures.filter(Boolean).length,
    lost: all.flatMap((agent) => agent.journal()).filter(({ kind }) => kind === "lease-lost").length,
  };
}
