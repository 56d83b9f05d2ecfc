/**
 * Measures one real agent in a large cluster whose other servers are fakes.
 *
 * @module
 */
import { TIMING_PRESETS } from "../../core/cluster/timing.ts";
import { freePort } from "../../sandbox/demo/ports.ts";
import { sleep } from "../../tests/kit/wait.ts";
import { KEY, LocalAgent } from "../measure/local_agent.ts";
import { usageDuring } from "../measure/usage.ts";
import { FakeServer } from "./fake_servers.ts";

/** The size of a cluster. */
export interface Size {
  servers: number;
  groups: number;
  /** The monitors are distributed among the groups. Each connects to a port every 10 s while its group is active. */
  monitors: number;
  /** How many of the groups the agent runs. */
  activeGroups: number;
}

/** The cost of the agent. */
export interface Cost {
  cpuPercent: number;
  residentMb: number;
  /** No step was later than this, in milliseconds. It is the bound of a histogram bucket. */
  latenessMs: number;
}

/** The warm-up time, in which the runtime compiles hot code and collects the garbage of the start. */
const WARM_MS = 30_000;
const HOST = "127.0.0.1";

/**
 * Returns what the agent uses during `forMs` at `timing: standard`, once its groups are online. `afterwards` may
 * inspect the agent before it stops.
 */
export async function costOf(
  executable: string,
  size: Size,
  forMs: number,
  afterwards?: (agent: LocalAgent) => Promise<void>,
): Promise<Cost> {
  await using stack = new AsyncDisposableStack();
  const service = stack.use(Deno.listen({ hostname: HOST, port: 0 }));
  const serving = (async () => {
    for await (const connection of service) connection.close();
  })();
  serving.catch(() => {});
  const servers: { name: string; at: { host: string; port: number } }[] = [];
  for (let n = 1; n <= size.servers; n++) {
    servers.push({ name: `server${n}`, at: { host: HOST, port: freePort() } });
  }
  const [own, ...others] = servers;
  const activeServerOf = (group: string) => {
    const index = Number(group.slice("group".length));
    return index < size.activeGroups ? own!.name : others[index % others.length]!.name;
  };
  const common = { cluster: "bench", key: new TextEncoder().encode(KEY), agent: own!, activeServerOf };
  for (const other of others) stack.use(await FakeServer.start({ ...common, ...other, ...TIMING_PRESETS.standard }));
  const agent = stack.use(await LocalAgent.start(executable, own!.name, fileOf(size, servers, service.addr.port)));
  await agent.logged("online", size.activeGroups);
  await sleep(WARM_MS);
  const before = (await agent.status()).lateness!;
  const { cpuPercent, residentMb } = await usageDuring([agent.pid], forMs);
  const { lateness, lateBy = [], view } = await agent.status();
  const activeGroups =
    view.groups.filter(({ carrier: activeServer, name }) => activeServer === activeServerOf(name)).length;
  const lost = agent.journal().find(({ kind }) => kind === "lease-lost");
  if (lost) {
    const late = lateBy.map(({ source, worstMs }) => `${source}: ${worstMs} ms`).join(", ");
    throw new Error(
      `the agent has lost a lease ${lost.atMs - agent.journal()[0]!.atMs} ms after its start (${late}): ${lost.text}`,
    );
  }
  if (activeGroups !== size.groups) {
    throw new Error(`the agent sees only ${activeGroups} of ${size.groups} groups on their servers`);
  }
  const steps = lateness!.count - before.count;
  const bound = lateness!.within.find(({ count }, index) => count - before.within[index]!.count === steps);
  await afterwards?.(agent);
  return { cpuPercent, residentMb, latenessMs: bound?.ms ?? Infinity };
}

function fileOf(size: Size, servers: readonly { name: string; at: { port: number } }[], port: number): string {
  const times = (count: number, line: (index: number) => string) =>
    Array.from({ length: count }, (_, index) => `  ${line(index)}\n`).join("");
  const group = (n: number) =>
    `group${n}: { resources: { app${n}: { type: script, start: ["true"], stop: ["true"] } } }`;
  const monitor = (n: number) => {
    const of = n % size.groups;
    return `monitor${n}: { type: tcp, host: ${HOST}, port: ${port}, interval: 10s, timing: active, ` +
      `recovery: { target: group${of} } }`;
  };
  return `timing: standard
servers:
${times(size.servers, (n) => `${servers[n]!.name}: { interconnect: "${HOST}:${servers[n]!.at.port}" }`)}groups:
${times(size.groups, group)}${size.monitors === 0 ? "" : `monitors:\n${times(size.monitors, monitor)}`}`;
}
