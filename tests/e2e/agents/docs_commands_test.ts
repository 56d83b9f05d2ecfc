/**
 * The commands of `baton` on the pages for operators, typed in a shell on server1 of a cluster that runs. Those that
 * only read are typed several at a time. The others have an order, in which most find what they need.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { lacks } from "../../kit/needs.ts";
import { callsIn } from "../../unit/docs_calls.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { type ApplyCluster, withCluster } from "./apply_cluster.ts";
import { BATON } from "../../kit/baton.ts";
import { until } from "../../kit/wait.ts";

const PAGES = ["operating", "upgrading", "clients", "migrating"];

/** The placeholders and names of the pages, with their values here. */
const MEANT: readonly [RegExp, string][] = [
  [/\b(?:G|GROUP)\b/g, "failover1"],
  [/\b(?:N|SERVER)\b/g, "server2"],
  [/\bM\b/g, "awsazw1"],
  [/(?<=suspend |resume )db\b/g, "app1"],
  [/\bFILE\b/g, "new.yaml"],
  [/"[^"]*"/g, '"a reason"'],
];

/** The commands that change nothing. */
const READING = ["status", "why", "health", "journal", "report", "check", "schema", "help", "simulate"];
/** So many of them run at once. */
const AT_ONCE = 2;
/** The exit status of those that have found something: what a tie-breaker is worth in a partition. */
const FOUND: Readonly<Record<string, number>> = { "baton simulate": 1 };

/** The preparations that some commands need. */
const NEEDS = {
  "server1 carries": (cluster: ApplyCluster) => carriedBy(cluster, "server1"),
  "server2 carries": (cluster: ApplyCluster) => carriedBy(cluster, "server2"),
  "a new file": async (cluster: ApplyCluster) => {
    const path = join(cluster.machine("server1").directory, "new.yaml");
    const interval = (await Deno.readTextFile(path).catch(() => "")).includes("interval: 3s") ? "4s" : "3s";
    await Deno.writeTextFile(path, fileOf(cluster, interval));
  },
  "an empty folder": (cluster: ApplyCluster) => Deno.mkdir(join(cluster.directory, "empty")),
  // Nothing moves a frozen group before somebody says that its server is off.
  "server2 is lost with a frozen group": async (cluster: ApplyCluster) => {
    const [server1, server2] = [cluster.machine("server1"), cluster.machine("server2")];
    await carriedBy(cluster, "server2");
    const { status, text } = await server2.ask("freeze", "failover1");
    assert.equal(status, 0, text);
    await server2.powerOff();
    await until("server1 takes server2 for lost", async () => {
      const seen = await server1.status();
      return seen?.view.servers.some(({ name, status }) => name === "server2" && status !== "online") === true;
    });
  },
  "no agent": async (cluster: ApplyCluster) => void await cluster.machine("server1").stop(),
  // It is typed there. The endpoint in the file is free, because server1 is off.
  "server2 is new, and alone": async (cluster: ApplyCluster) => {
    const [server1, server2] = [cluster.machine("server1"), cluster.machine("server2")];
    await Promise.all([server1.stop(), server2.stop()]);
    await Deno.remove(join(server2.directory, "state"), { recursive: true });
    server2.start("--status", new URL(server1.statusUrl).host);
    await until("server2 answers", async () => await server1.status() !== null);
  },
};

/** The commands that change something, in their order. */
const CHANGING: readonly (readonly [string, ...(keyof typeof NEEDS)[]])[] = [
  ["baton init", "an empty folder"],
  ["baton suspend awsazw1"],
  ['baton suspend app1 --for 2h --reason "a reason"'],
  ["baton resume app1"],
  ["baton resume awsazw1"],
  ["baton fail awsazw1"],
  ["baton fail awsazw1 --clear"],
  ["baton restart failover1", "server1 carries"],
  ["baton restart app1", "server1 carries"],
  ["baton apply new.yaml", "a new file"],
  ["baton reload --allow-restart"],
  ["baton freeze failover1"],
  ['baton freeze failover1 --for 2h --reason "a reason"'],
  ["baton thaw failover1"],
  ["baton freeze --all"],
  ['baton freeze --all --reason "a reason"'],
  ["baton thaw --all"],
  ["baton move failover1 server2 --dry-run", "server1 carries"],
  ["baton move failover1 server2"],
  ['baton drain server2 --reason "a reason"'],
  ["baton drain server2"],
  ["baton undrain server2"],
  ["baton drill failover1 --yes", "server1 carries"],
  ["baton drain server1 --force", "server1 carries"],
  ['baton drain server1 --reason "a reason"'],
  ["baton undrain server1"],
  ["baton stop failover1"],
  ["baton start failover1"],
  ["baton stop --all"],
  ["baton start --all"],
  ["baton reset failover1"],
  ["baton raise-version"],
  ["baton confirm-stopped server2 --yes", "server2 is lost with a frozen group"],
  ["baton apply new.yaml --gone server2", "a new file"],
  ["baton run --no-power", "no agent"],
  ["baton confirm-stopped server1 --yes", "server2 is new, and alone"],
];

/** These run until somebody ends them: with SIGTERM, when they have done what they are for. */
const LASTING: Readonly<Record<string, (cluster: ApplyCluster, printed: () => string) => Promise<boolean>>> = {
  "baton status --watch": (_, printed) => Promise.resolve(printed().includes("failover1")),
  "baton run --no-power": async (cluster) => await cluster.machine("server1").status() !== null,
};

/** Returns the file of all servers. The status endpoint in it is that of server1; server2 has an option for its own. */
function fileOf(cluster: ApplyCluster, interval = "2s"): string {
  const pids = cluster.machines.map(({ directory }) => join(directory, "app", "pid")).join(" ");
  // A group is frozen only if the next agent can see whether it runs.
  const monitor = `  app:
    type: script
    command: [sh, -c, 'kill -0 "$(cat ${pids} 2>/dev/null)"']
    recovery: { target: app1 }
`;
  const top = `status: ${new URL(cluster.machine("server1").statusUrl).host}\n`;
  return cluster.file({ interval, timing: "{ detection: 6s }", top }) + monitor;
}

/** Waits until this server carries the group, and the other one could take it. */
async function carriedBy(cluster: ApplyCluster, name: string): Promise<void> {
  const machine = cluster.machine(name);
  await until(`${name} carries, and the other server is ready`, async () => {
    const group = (await machine.status())?.view.groups[0];
    if (group === undefined || group.servers.some(({ ready }) => !ready)) return false;
    if (group.status !== "online") await machine.ask("move", "failover1", name);
    return group.status === "online";
  });
}

/** Types a command on a server. Returns the exit status, and all that was printed. */
async function type(cluster: ApplyCluster, call: string, server: string): Promise<{ status: number; text: string }> {
  const { directory } = cluster.machine(server);
  const process = new Deno.Command("sh", {
    // Without `exec` a signal would reach the shell only. The agents come first, as they would on a server of their
    // own.
    args: ["-c", `exec nice ${call}`],
    cwd: call === "baton init" ? join(cluster.directory, "empty") : directory,
    env: {
      ...cluster.sandbox.env(server),
      BATON_SANDBOX: join(directory, "machine"),
      NO_COLOR: "1",
      PATH: `${cluster.directory}:${Deno.env.get("PATH")}`,
    },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let text = "";
  const read = async (stream: ReadableStream<Uint8Array>) => {
    for await (const part of stream.pipeThrough(new TextDecoderStream())) text += part;
  };
  const reading = Promise.all([read(process.stdout), read(process.stderr)]);
  const done = LASTING[call];
  if (done !== undefined) {
    await until(`${call} does its work`, () => done(cluster, () => text));
    process.kill("SIGTERM");
  }
  const { code } = await process.status;
  await reading;
  return { status: code, text };
}

/**
 * Returns what the pages tell people to type, with what is meant here. A name alone is typed only if it does something.
 */
async function shown(placed: readonly string[]): Promise<string[]> {
  const texts = await Promise.all(PAGES.map((page) => Deno.readTextFile(join(ROOT, "docs", `${page}.md`))));
  const calls = texts.flatMap(callsIn)
    .filter(({ text, words, named }) => !named || READING.includes(words[0]!) || placed.includes(text));
  return [...new Set(calls.map(({ text }) => MEANT.reduce((call, [open, meant]) => call.replace(open, meant), text)))];
}

Deno.test("docs: the commands on the pages for operators do their work on a cluster that runs", () =>
  withCluster(async (cluster) => {
    const placed = CHANGING.map(([call]) => call);
    const calls = await shown(placed);
    const reading = calls.filter((call) => READING.includes(call.split(" ")[1]!));
    const lost = calls.filter((call) => !reading.includes(call) && !placed.includes(call));
    assert.deepEqual(lost, [], "say in CHANGING where these commands run, and what they need");
    assert.deepEqual(placed.filter((call) => !calls.includes(call)), [], "no page has these any more");

    const script = `#!/bin/sh\nexec "${BATON.join('" "')}" "$@"\n`;
    await Deno.writeTextFile(join(cluster.directory, "baton"), script, { mode: 0o755 });
    for (const machine of cluster.machines) await cluster.write(machine, fileOf(cluster));
    await cluster.start();
    await carriedBy(cluster, "server1");

    const wrong: string[] = [];
    const check = async (call: string, server = "server1") => {
      const { status, text } = await type(cluster, call, server);
      if (status !== (FOUND[call] ?? 0)) wrong.push(`${call}\nends with ${status}:\n${text}`);
    };
    const agents = await Deno.stat("/usr/lib/ocf/resource.d/heartbeat/Filesystem").then(() => true, () => false);
    const left = reading.filter((call) =>
      !call.includes("ocf:") || !lacks(call, "the package resource-agents", agents)
    );
    await Promise.all(Array.from({ length: AT_ONCE }, async () => {
      for (let call = left.shift(); call !== undefined; call = left.shift()) await check(call);
    }));
    for (const [call, ...needs] of CHANGING) {
      for (const need of needs) await NEEDS[need](cluster);
      await check(call, needs.includes("server2 is new, and alone") ? "server2" : "server1");
    }
    assert.equal(wrong.length, 0, wrong.join("\n\n"));
  }, 2));
