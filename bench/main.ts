/** `deno task bench`: measures the executable; see `docs/performance.md`. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { taskOptions } from "../sandbox/demo/task_options.ts";
import { buildExecutable } from "../tests/e2e/build/executable.ts";
import { pythonEnv } from "../tests/interop/independent/python_env.ts";
import { signalTo } from "../tests/kit/commands.ts";
import { inDirectory } from "../tests/kit/directory.ts";
import { AWS } from "../tests/lab/network/kinds.ts";
import { Network, removeNamespaces } from "../tests/lab/network/network.ts";
import { ensureTools, whyUnsupported } from "../tests/kit/tools.ts";
import { load } from "./endurance/load.ts";
import { soak } from "./endurance/soak.ts";
import type { Bench } from "./part.ts";
import { HOSTS, Testbed } from "./peers/testbed.ts";
import { PEER_TOOLS, peers, subsecond } from "./peers/part.ts";
import { type Figure, tableOf } from "./report/figure.ts";
import { addresses } from "./scale/addresses.ts";
import { overload } from "./scale/overload.ts";
import { groups, heap, scale } from "./scale/part.ts";
import { agents } from "./scale/real_agents.ts";
import { starved } from "./scale/starved.ts";

const PARTS: Readonly<Record<string, (bench: Bench) => Promise<void>>> = {
  peers,
  subsecond,
  groups,
  addresses,
  agents,
  overload,
  starved,
  scale,
  heap,
  load,
  soak,
};

const USAGE = `deno task bench [--only PARTS] [--runs N] [--minutes N] [--before FILE]
                [--out FOLDER]

Measures Baton beside keepalived and Pacemaker, and prints a table. Needs Linux
and root; installs Debian packages. Run nothing else meanwhile.

  --only PARTS   with commas between them; default: all but load and soak
                   peers      outages at a detection time of 3 s (17 min)
                   subsecond  at 1 s and 500 ms (6 min)
                   groups     100 groups start and fail over (2 min)
                   addresses  round trips for 50 tables, and an EIP (1 min)
                   agents     the cost of 2, 3 and 16 real agents (8 min)
                   overload   16 agents with 100 groups on one core (20 min)
                   starved    two servers with a tenth of a core (3 min)
                   scale      up to 32 servers and 500 monitors (10 min)
                   heap       who owns the heap of an agent (2 min)
                   load       short detection times on a busy machine (1 h)
                   soak       does anything grow? (2 h)
  --runs N       losses of power for each contender; default 30
  --minutes N    how long load and soak last; at least 6
  --before FILE  an earlier executable, for peers, groups, agents and starved
  --out FOLDER   write the figures as JSON there, and the pictures

BATON_EXECUTABLE names the executable; without it one is built.
Exit status: 0 all was measured, 1 not all, 2 usage error.`;

const options = taskOptions(USAGE, {
  only: { type: "string", default: "peers,subsecond,groups,addresses,agents,overload,starved,scale,heap" },
  runs: { type: "string", default: "30" },
  minutes: { type: "string" },
  before: { type: "string" },
  out: { type: "string" },
  inside: { type: "string" },
});
const parts = options.only.split(",");

/** The instructions for the process that runs in the network namespace of the mock EC2. */
interface InnerOptions {
  network: ReturnType<Network["plan"]>;
  folder: string;
  executable: string;
}

/** Checks the options and installs the tools, before the measurements. */
async function outside(): Promise<number> {
  const unknown = parts.find((part) => !Object.hasOwn(PARTS, part));
  const wrong =
    (unknown === undefined ? undefined : `there is no part "${unknown}"; there are ${Object.keys(PARTS).join(", ")}`) ??
      (/^[1-9]\d{0,2}$/.test(options.runs) ? undefined : "--runs is a whole number from 1 to 999") ??
      (/^([6-9]|[1-9]\d{1,3})$/.test(options.minutes ?? "6")
        ? undefined
        : "--minutes is a whole number from 6 to 9999") ??
      (options.before === undefined || existsSync(options.before) ? undefined : `there is no file ${options.before}`) ??
      whyUnsupported();
  if (wrong !== undefined) {
    console.error(wrong);
    return 2;
  }
  if (options.out !== undefined) await Deno.mkdir(options.out, { recursive: true });
  // In the namespace nothing can be downloaded.
  if (parts.includes("peers")) await pythonEnv();
  await ensureTools(parts.includes("peers") || parts.includes("subsecond") ? PEER_TOOLS : undefined);
  return await inDirectory(runInNetwork);
}

/** Creates the network, runs this program again inside it, and cleans up. */
async function runInNetwork(directory: string): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const built = stack.adopt(await buildExecutable(), (built) => built.remove());
  const prefix = stack.adopt(`bench${Deno.pid}x`, removeNamespaces);
  const network = await Network.make(prefix, HOSTS);
  const order: InnerOptions = {
    network: network.plan(),
    folder: directory,
    executable: await Deno.realPath(built.path),
  };
  const again = [
    Deno.execPath(),
    "run",
    "-A",
    fileURLToPath(import.meta.url),
    ...Deno.args,
    `--inside=${JSON.stringify(order)}`,
  ];
  const args = ["netns", "exec", network.namespace(AWS.name), ...again];
  const child = new Deno.Command("ip", { args, env: { TMPDIR: directory } }).spawn();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    Deno.addSignalListener(signal, () => signalTo(child.pid, "SIGKILL"));
  }
  return (await child.status).success ? 0 : 1;
}

async function inside({ network, folder: directory, executable }: InnerOptions): Promise<number> {
  await using testbed = await Testbed.open(Network.of(network), directory);
  const write = (name: string, text: string) =>
    options.out === undefined ? Promise.resolve() : Deno.writeTextFile(join(options.out, name), text);
  let status = 0;
  for (const part of parts) {
    const figures: Figure[] = [];
    const report = {
      add: (figure: Figure) => void figures.push(figure),
      draw: (name: string, svg: string) => write(`${name}.svg`, svg),
    };
    const minutes = options.minutes === undefined ? undefined : Number(options.minutes);
    console.log(`\n## ${part}\n`);
    const before = options.before && resolve(options.before);
    await PARTS[part]!({ executable, before, testbed, report, runs: Number(options.runs), minutes }).catch((error) => {
      status = 1;
      console.log(`FAILED: ${error.message}`);
    });
    if (figures.length > 0) console.log(tableOf(figures));
    await write(`${part}.json`, `${JSON.stringify(figures)}\n`);
  }
  return status;
}

Deno.exit(await (options.inside === undefined ? outside() : inside(JSON.parse(options.inside))));
