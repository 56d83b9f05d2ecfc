/**
 * Runs two real agents at `fast` on an overloaded machine, and floods the active server's interconnect with one kind of
 * packet at a time. A run without a flood comes first; if that fails, the others prove nothing. During a flood no group
 * may move, and the journal must grow by fewer than 100 lines. Linux; needs a C compiler.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { goAhead, startOrdinary } from "../../../sandbox/demo/priority.ts";
import { succeeds } from "../../kit/needs.ts";
import { allReady, ensureActiveOn } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { clientsOf } from "./api_clients.ts";
import { connections, forged, garbage } from "./unauthenticated.ts";
import { Tap } from "./tap.ts";
import { droppedAt, Watch } from "./watch.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { demoCluster } from "../../kit/loopback.ts";

const MAX_LINES = 100;
/** The timeout for a packet generator that hangs. Normally it exits by itself. */
const HANGS_MS = 30_000;
const GENERATOR = fileURLToPath(new URL("./generator.c", import.meta.url));

const USAGE = `deno task suite tests/lab/flood [--seconds N] [--rate N] [--load N]
                                [--only KIND]

Sends many packets of one kind after the other to a carrier on a busy machine.
No group may move. Needs Linux, root and a C compiler.

  --seconds N  how long for each kind; default 20
  --rate N     packets a second; default 20000
  --load N     how many processes compute meanwhile; default 25
  --only KIND  only this kind

Exit status: 0 nothing moved, 1 something did, 2 usage error.`;

const values = taskOptions(USAGE, {
  seconds: { type: "string", default: "20" },
  rate: { type: "string", default: "20000" },
  load: { type: "string", default: "25" },
  only: { type: "string" },
});
const [seconds, rate, load] = [values.seconds, values.rate, values.load].map(Number) as [number, number, number];
if (![seconds, rate, load].every((number) => number >= 0)) throw new Error("--seconds, --rate and --load are numbers");

/** Processes that compute and do nothing else. */
function busy(count: number): { end(): Promise<void> } {
  const options = {
    args: ["-c", "while :; do :; done"],
    stdin: "null",
    stdout: "null",
    stderr: "null",
  } satisfies Deno.CommandOptions;
  const processes = Array.from(
    { length: count },
    () => startOrdinary(() => new Deno.Command("sh", options).spawn()),
  );
  return {
    end: async () => {
      for (const process of processes) process.kill("SIGKILL");
      await Promise.all(processes.map(({ status }) => status));
    },
  };
}

/** Returns the interconnect ports in a machine's configuration, by server. */
async function portsIn(file: string): Promise<Map<string, number>> {
  const text = await Deno.readTextFile(file);
  return new Map(
    [...text.matchAll(/(server\d): \{ interconnect: 127\.0\.0\.1:(\d+) \}/g)].map((
      match,
    ) => [match[1]!, Number(match[2])]),
  );
}

/** Sends `packets` at the rate. Resolves with how many were sent. */
async function flood(directory: string, port: number, packets: readonly Uint8Array[]): Promise<number> {
  const file = join(directory, "packets");
  using out = await Deno.open(file, { create: true, write: true, truncate: true });
  for (const packet of packets) {
    await out.write(Uint8Array.of(packet.length & 0xff, packet.length >> 8));
    await out.write(packet);
  }
  const generator = new Deno.Command(join(directory, "generator"), {
    args: ["127.0.0.1", String(port), String(rate), String(seconds), file],
    stdin: "null",
    signal: AbortSignal.timeout(seconds * 1_000 + HANGS_MS),
  });
  const { success, stdout, stderr } = await generator.output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
  return Number(new TextDecoder().decode(stdout));
}

async function compile(directory: string): Promise<void> {
  const args = ["-std=gnu23", "-O2", "-Wall", "-Wextra", "-o", join(directory, "generator"), GENERATOR];
  if (!await succeeds("cc", "--version")) throw new Error("there is no C compiler here: install GCC 16");
  const { success, stderr } = await new Deno.Command("cc", { args, stdin: "null" }).output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
}

/** Runs all floods, and returns whether all passed. */
async function run(): Promise<boolean> {
  using taps = new DisposableStack();
  await using cluster = await demoCluster("vip");
  const { directory } = cluster;
  await compile(directory);
  const [one, two] = cluster.machines as [Machine, Machine];
  const own = (await portsIn(join(one.directory, "cluster.yaml"))).get("server1")!;
  // Route the traffic from server2 to server1 through a tap, which records it.
  const file = join(two.directory, "cluster.yaml");
  const wire = (await portsIn(file)).get("server1")!;
  const tap = taps.adopt(Tap.open(own), (tap) => tap.close());
  await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace(`127.0.0.1:${wire}`, `127.0.0.1:${tap.port}`));
  // Start them one after the other, so that the first one runs the group.
  one.start();
  two.start();
  await ensureActiveOn(one, [two]);
  await until("server2 is ready", () => allReady(one));
  const recorded = () => until("something was recorded", () => tap.count > 20);
  await recorded();
  const earlier = tap.take();
  await two.stop();
  two.start();
  await until("server2 is back", async () => await allReady(two) && await allReady(one));
  await recorded();
  const kinds: Readonly<Record<string, readonly Uint8Array[]>> = {
    "garbage": garbage(),
    "heads in the name of server2": forged("demo-vip", "server2"),
    "recorded heartbeats": tap.take(),
    "heartbeats of an earlier life": earlier,
  };
  const work = busy(load);
  try {
    console.log(
      `load ${load} on ${navigator.hardwareConcurrency} processors, ${rate} packets/s for ${seconds} s, root: ${
        Deno.uid() === 0
      }`,
    );
    if (
      !await trial("control: no flood", [one, two], async () => {
        await sleep(seconds * 1_000);
        return "";
      })
    ) {
      console.log("the control did not pass: this machine can't carry at fast under this load, flood or not");
      return false;
    }
    let held = true;
    for (const [kind, packets] of Object.entries(kinds)) {
      if (values.only !== undefined && !kind.includes(values.only)) continue;
      if (packets.length === 0) throw new Error(`nothing was recorded: ${kind}`);
      held = await trial(kind, [one, two], async () => {
        const before = await droppedAt(own);
        const sent = await flood(directory, own, packets);
        const dropped = await droppedAt(own) - before;
        return `${Math.round(sent / seconds)}/s received, ${Math.round((sent - dropped) / seconds)}/s of them read, `;
      }) && held;
    }
    if (values.only === undefined || "connections".includes(values.only)) {
      held = await trial("connections of strangers", [one, two], async () => {
        return `${Math.round(await connections(own, seconds) / seconds)} connections/s, `;
      }) && held;
    }
    if (values.only === undefined || "clients".includes(values.only)) {
      held = await trial("clients of the API", [one, two], () => clientsOf(one.statusUrl, one.pid!, seconds)) && held;
    }
    return held;
  } finally {
    await work.end();
  }
}

/** Runs one flood, prints the result, and returns whether it passed. */
async function trial(kind: string, machines: readonly Machine[], work: () => Promise<string>): Promise<boolean> {
  const watch = await Watch.begin(machines);
  const figures = await work();
  const { wrong, lines } = await watch.end();
  if (lines >= MAX_LINES) wrong.push(`the journal has grown by ${lines} lines`);
  console.log(`${wrong.length === 0 ? "ok" : "FAILED"}: ${kind}: ${figures}${lines} lines of journal`);
  for (const line of wrong) console.log(`  ${line}`);
  return wrong.length === 0;
}

// The relays between the servers run in this process. They are not under test, so they get a higher priority.
goAhead();
Deno.exit(await run() ? 0 : 1);
