/** `deno task suite tests/lab/route`: times a switchover in which address and service each take 2 s. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { eipTopology, type Sandbox, startSandbox, type Topology, vipTopology } from "../../../sandbox/mod.ts";
import { clusterFile, install, withJournal } from "../../kit/guests/baton.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { containerImage } from "../../kit/guests/container_image.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { inNamespace } from "../../kit/guests/namespace.ts";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";
import { useSandbox, withGuests } from "../../kit/guests/sandbox.ts";
import { nowMs, run } from "../../kit/commands.ts";
import { totalMs } from "../../kit/intervals.ts";
import { sleep, until } from "../../kit/wait.ts";
import { EC2_LATENCY_MS } from "../network/kinds.ts";
import { QUICK, TcpClient } from "../services/client.ts";
import { executableOf, needRoot } from "../services/options.ts";
import { HTTP } from "../services/protocols.ts";

const USAGE = `deno task suite tests/lab/route [--type TYPE] [--executable FILE] ...

Moves nginx with an AWS address between two containers, and prints how long its
client waits. A change of the address takes effect after 2 s, and nginx takes
2 s to start. Needs what tests/lab/services needs.

  --type TYPE        aws-vip (default) or aws-eip
  --executable FILE  Baton; default: the npm package on the official runtime
  --before FILE      also measure this earlier executable

Exit status: 0 measured, 1 not measured, 2 usage error.`;

const options = taskOptions(USAGE, {
  type: { type: "string", default: "aws-vip" },
  executable: { type: "string" },
  before: { type: "string" },
  inside: { type: "string" },
});

const [VIP, EIP] = ["10.1.0.20", "203.0.113.10"];
/** The delay of an address's change and of the service's start, and the limit for anything else. In milliseconds. */
const [DELAY_MS, WAIT_MS] = [2_000, 60_000];
const MOVES = 5;

/** A type of address, as the configuration, the sandbox and the client see it. */
interface Address {
  ip: string;
  resource: string;
  topology(options: { servers: [string, string] }): Topology;
  /** Returns the ID of the ENI to which the address leads. */
  target(region: Sandbox["region"]): string | undefined;
  prepare?(guest: Guest): Promise<unknown>;
}

const ADDRESSES: ReadonlyMap<string, Address> = new Map<string, Address>([
  ["aws-vip", {
    ip: VIP,
    resource: `{ type: aws-vip, ip: ${VIP} }`,
    topology: vipTopology,
    target: ({ routeTables }) =>
      routeTables.flatMap(({ routes }) => routes).find(({ destination }) => destination === `${VIP}/32`)?.eniId,
  }],
  ["aws-eip", {
    ip: EIP,
    resource: "{ type: aws-eip, allocation: eipalloc-1234abcd }",
    topology: eipTopology,
    target: ({ addresses }) => addresses[0]!.association?.eniId,
    // In place of the internet gateway's translation, each server accepts the packets that are routed to it.
    prepare: (guest) => guest.run(`ip address add ${EIP}/32 dev lo`),
  }],
]);

const groupWith = ({ resource }: Address): string =>
  `quorum: { witness: { type: s3, bucket: votes } }
groups:
  main:
    resources:
      app: { type: service, service: nginx, check: { type: http, url: "http://127.0.0.1/", interval: 1s } }
      address: ${resource}
`;

async function setUp(guests: Guests, guest: Guest, sandbox: Sandbox, address: Address): Promise<void> {
  const slow = `[Service]\nExecStartPre=/bin/sleep ${DELAY_MS / 1_000}\n`;
  await guest.write("/etc/systemd/system/nginx.service.d/slow.conf", slow);
  await useSandbox(guest, sandbox);
  await address.prepare?.(guest);
  await install(guests, guest, clusterFile(guests.all, groupWith(address), "10s"));
  await guest.enable("baton");
}

/** Plays AWS's network until `signal` aborts: this machine's route follows each change in the sandbox, after the delay. */
async function follow(address: Address, sandbox: Sandbox, { servers }: Topology, signal: AbortSignal): Promise<void> {
  // An Elastic IP may be disassociated first. That must not postpone the association.
  const pending: { dueMs: number; guest: number }[] = [];
  const destination = `${address.ip}/32`;
  let latest: number | undefined;
  for (; !signal.aborted; await sleep(2)) {
    const target = address.target(sandbox.region);
    const guest = servers.findIndex(({ eniId }) => eniId === target) + 1;
    if (guest !== latest) pending.push({ dueMs: nowMs() + DELAY_MS, guest });
    latest = guest;
    if (pending.length === 0 || nowMs() < pending[0]!.dueMs) continue;
    const to = pending.shift()!.guest;
    await run(["ip", "route", "replace", ...to ? [destination, "via", addressOf(to)] : ["blackhole", destination]]);
  }
}

/** Returns the outage of each switchover, in milliseconds. */
async function measure(address: Address): Promise<number[]> {
  await using parts = new AsyncDisposableStack();
  const guests = parts.use(await startContainers(2));
  const topology = withGuests(address.topology({ servers: ["n1", "n2"] }), guests.all);
  const started = await startSandbox(topology, { host: addressOf(OUTSIDE), buckets: ["votes"] });
  const sandbox = parts.adopt(started, () => started.close());
  sandbox.faults.add({ kind: "latency", ms: EC2_LATENCY_MS });
  const stop = new AbortController();
  const following = follow(address, sandbox, topology, stop.signal);
  parts.defer(() => (stop.abort(), following));
  await Promise.all(guests.all.map((guest) => setUp(guests, guest, sandbox, address)));
  const client = parts.use(new TcpClient(address.ip, HTTP, QUICK));
  const served = (guest: Guest) =>
    withJournal(guest, async () => {
      const fromMs = nowMs();
      const isReady = async () => client.servedSince(fromMs) && (await guest.try("baton health")).status === 0;
      await until("a healthy cluster serves the client", isReady, { withinMs: WAIT_MS, everyMs: 500 });
    });
  await served(guests.guest(1));
  const outagesMs: number[] = [];
  for (let move = 1; move <= MOVES; move++) {
    const [to, fromMs] = [guests.guest(1 + move % 2), nowMs()];
    await to.run(`baton move main ${to.name}`, WAIT_MS);
    await served(to);
    outagesMs.push(totalMs(client.outages(fromMs)));
  }
  return outagesMs;
}

async function main(): Promise<number> {
  const address = ADDRESSES.get(options.type);
  if (address === undefined) {
    console.error(`Unknown type "${options.type}".\n\n${USAGE}`);
    return 2;
  }
  if (options.inside !== undefined) {
    const seconds = (await measure(address)).sort((a, b) => a - b).map((ms) => (ms / 1_000).toFixed(2));
    console.log(`${options.inside}: ${seconds[MOVES >> 1]} s without service (${seconds[0]} to ${seconds.at(-1)})`);
    return 0;
  }
  needRoot();
  await containerImage(12);
  await using parts = new AsyncDisposableStack();
  const now = await executableOf(options.executable, parts);
  for (const [who, path] of Object.entries({ now, ...options.before && { before: resolve(options.before) } })) {
    const args = ["run", "-A", "-q", fileURLToPath(import.meta.url), `--type=${options.type}`, `--inside=${who}`];
    if ((await inNamespace(args, { BATON_EXECUTABLE: path }, "inherit")).code !== 0) return 1;
  }
  return 0;
}

Deno.exit(await main());
