/**
 * Records what a release stores, for `../stored_test.ts`. Run it once for each new release, with etcd on the path:
 *
 *     deno run -A tests/e2e/releases/stored/record.ts RELEASE [EXECUTABLE]
 *
 * Two agents of the release run on loopback, on mock machines. The archive `RELEASE.tar.gz` gets the directory of
 * server1 while it is running, and the records of the witness in `witness/`. An archive keeps every byte and mode as it
 * was. `RELEASE-mirror.tar.gz` comes from the source of the release with `fake_mirror.ts`, and
 * `RELEASE-transient.tar.gz` from its source with `transient_files.ts`. `RELEASE-power.tar.gz` has the reasons that the
 * agent and a dead man's switch leave before a power action.
 *
 * Never record a release again to make a test pass: the users' files don't change either.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Etcd } from "../../../interop/independent/etcd.ts";
import { run } from "../../../kit/commands.ts";
import { freePorts } from "../../../unit/agent/helpers.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { until } from "../../../kit/wait.ts";
import { executableOf, FOURTH, isSince, PREVIEW, type Release, RELEASES, THIRD, unpack } from "../releases.ts";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const WAIT_MS = 60_000;

const APP = `{ resources: { NAME: { type: script, start: ["true"], stop: ["true"] } } }`;
const GROUPS = ["running", "stopped", "abandoned", "frozen"];
const SERVICES = `groups:
${GROUPS.map((group) => `  ${group}: ${APP.replace("NAME", `${group}-app`)}`).join("\n")}
monitors:
  machine: { type: noting, interval: 1s, retries: 0, recovery: { target: LocalServer, finalAction: reboot } }
  watch: { type: noting, timing: active, recovery: { target: frozen-app } }
  service:
    type: noting
    interval: 1s
    retries: 0
    recovery: { target: abandoned, reactivations: 0, failovers: 0, finalAction: stop-group }
`;
const MIRROR = "groups:\n  mirrored: { resources: { disk: { type: mirror-disk } } }\n";
const STUCK_STOP = 'if test -e "$BATON_SANDBOX/stuck"; then echo stuck >&2; exit 7; fi';
const POWER = `groups:
  stuck: { resources: { app: { type: script, start: ["true"], stop: ${JSON.stringify(["sh", "-c", STUCK_STOP])} } } }
monitors:
  machine: { type: noting, interval: 1s, retries: 0, recovery: { target: LocalServer, finalAction: reboot } }
`;

const DROP_IN = `export default {
  kind: "monitor",
  description: "Keeps a note.",
  options: {},
  async check(context) {
    if (await context.state.get() === null) await context.state.set({ note: "kept" });
    return { status: "normal", message: "noted" };
  },
};
`;

/** One server with its directory. */
class Server {
  #agent: Deno.ChildProcess | undefined;

  constructor(readonly name: string, readonly home: string, readonly port: number, readonly baton: readonly string[]) {}

  get #env(): Record<string, string> {
    return { BATON_SANDBOX: `${this.home}-machine`, AWS_EC2_METADATA_DISABLED: "true" };
  }

  async prepare(file: string, key: string): Promise<void> {
    await Deno.mkdir(`${this.home}-machine/nics/eth0/addresses`, { recursive: true });
    await Deno.writeTextFile(`${this.home}-machine/nics/eth0/mac`, "02:00:00:00:00:01");
    await Deno.mkdir(join(this.home, "plugins"), { recursive: true });
    await Deno.writeTextFile(join(this.home, "plugins", "noting.js"), DROP_IN);
    await Deno.writeTextFile(join(this.home, "cluster.yaml"), file);
    await Deno.writeTextFile(join(this.home, "baton.key"), key, { mode: 0o600 });
  }

  start(): void {
    const [program, ...first] = this.baton;
    const args = [...first, "run", "--server", this.name, "--status", `127.0.0.1:${this.port}`];
    this.#agent = new Deno.Command(program!, { args, cwd: this.home, env: this.#env, stdin: "null" }).spawn();
  }

  /** Repeats a command until the agent accepts it. */
  async ask(...words: string[]): Promise<void> {
    const where = ["-c", "cluster.yaml", "--url", `http://127.0.0.1:${this.port}`];
    await until(words.join(" "), async () => (await this.command(...words, ...where)).success, { withinMs: WAIT_MS });
  }

  command(...words: string[]): Promise<Deno.CommandOutput> {
    const [program, ...first] = this.baton;
    const args = [...first, ...words];
    return new Deno.Command(program!, { args, cwd: this.home, env: this.#env, stderr: "inherit" }).output();
  }

  /** Waits until a file of the state directory has this content. */
  stores(name: string, pattern: RegExp): Promise<void> {
    const text = () => Deno.readTextFile(join(this.home, "state", name)).catch(() => "");
    return until(`${name} has ${pattern}`, async () => pattern.test(await text()), { withinMs: WAIT_MS });
  }

  signal(signal: Deno.Signal): void {
    try {
      this.#agent?.kill(signal);
    } catch {
      // It has already exited.
    }
  }

  async stop(): Promise<void> {
    this.signal("SIGCONT");
    this.signal("SIGTERM");
    await this.#agent?.status;
  }
}

const carried = (group: string) =>
  new RegExp(`"${group}":\\{"epoch":\\d+,"holder":"server1","won":true,"released":false`);

/** Lets a final action reboot the server, and starts its agent again. */
async function reboot(server: Server): Promise<void> {
  await server.ask("fail", "machine");
  await server.stores("power.json", /reboot/);
  await server.stop();
  await Deno.remove(`${server.home}-machine/power`).catch(() => {});
  server.start();
}

/**
 * Causes a power action of the agent, and then one of its dead man's switch before the reason for the first is removed.
 */
async function losePower(one: Server): Promise<void> {
  await one.stores("state.json", carried("stuck"));
  await reboot(one);
  await one.ask("move", "stuck", "server1");
  await Deno.writeTextFile(`${one.home}-machine/stuck`, "");
  one.signal("SIGKILL");
  await one.stores("switch.stuck.reason", /status/);
  await one.stores("power.reason", /reboot/);
}

/** Performs every operation on a cluster that leaves something in a file. */
async function operate(release: Release, one: Server, two: Server): Promise<void> {
  await one.stores("state.json", carried("running"));
  // An agent writes its first records only some seconds after its start.
  if (release !== PREVIEW) await one.stores("history.db-wal", /"kind":"online"/);
  await reboot(one);
  for (const group of GROUPS) await one.ask("move", group, "server1");
  const file = await Deno.readTextFile(join(one.home, "cluster.yaml"));
  await Deno.writeTextFile(join(one.home, "new.yaml"), file.replace("interval: 1s", "interval: 2s"));
  await one.ask("apply", "new.yaml");
  await one.ask("stop", "stopped");
  await one.ask("fail", "service");
  await one.stores("state.json", /final.action/);
  if (release === PREVIEW) return;
  await one.command("token", "view");
  await one.command("key", "--add");
  await one.ask("suspend", "machine");
  await two.ask("drain", "server2");
  await one.ask("freeze", "frozen", "--reason", "an upgrade");
  await one.stores("frozen.frozen.digest", /./);
  await one.stores("history.db-wal", /"kind":"frozen"/);
  if (isSince(release, THIRD)) await one.stores("remembered.json", /start-time/);
  if (isSince(release, FOURTH)) await one.stores("configurations.json", /"generation":1/);
}

async function pack(name: string, directory: string): Promise<void> {
  await run([
    "tar",
    "-czf",
    join(HERE, `${name}.tar.gz`),
    "--owner=0",
    "--group=0",
    "--numeric-owner",
    "-C",
    directory,
    ".",
  ]);
}

/** Runs a cluster with these `groups` through a `scene`, and writes the archive `name`. */
async function record(
  name: string,
  baton: readonly string[],
  groups: string,
  scene: (one: Server, two: Server) => Promise<void>,
): Promise<void> {
  await using etcd = await Etcd.start();
  await inDirectory(async (dir) => {
    const [first, second, ...ports] = freePorts(4);
    const servers = ports.map((port, at) => new Server(`server${at + 1}`, join(dir, `server${at + 1}`), port, baton));
    const [one, two] = servers as [Server, Server];
    const file = `cluster: c
key: baton.key
state: state
timing: { detection: 15s }
servers:
  server1: { interconnect: "127.0.0.1:${first}" }
  server2: { interconnect: "127.0.0.1:${second}" }
quorum:
  store: { type: etcd, endpoints: ["${etcd.url}"] }
${groups}`;
    const key = await run([...baton, "key"], undefined, WAIT_MS);
    try {
      for (const server of servers) await server.prepare(file, key);
      for (const server of servers) server.start();
      await scene(one, two);
      // Stop it as at a crash, while its votes are still outstanding.
      one.signal("SIGSTOP");
      const copy = join(dir, "copy");
      await run(["cp", "-a", one.home, copy]);
      const { kvs } = await etcd.ask("/v3/kv/range", { key: btoa("/baton/c/"), range_end: btoa("/baton/c0") });
      one.signal("SIGCONT");
      await Deno.mkdir(join(copy, "witness"));
      for (const { key, value } of kvs as { key: string; value: string }[]) {
        await Deno.writeTextFile(join(copy, "witness", atob(key).split("/").at(-1)!), atob(value));
      }
      // The agent keeps its executable under a second name, and recreates that at each start.
      await run(["find", copy, "-type", "f", "-size", "+10M", "-delete"]);
      await pack(name, copy);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
    }
  });
}

function recordMirror(release: Release): Promise<void> {
  return inDirectory(async (source) => {
    await unpack(release, source);
    const types = ["plugins/mirror-disk/resource.ts", "plugins/resources/mirror-disk.ts"].map((file) =>
      join(source, file)
    );
    await Deno.copyFile(join(HERE, "fake_mirror.ts"), types.find((file) => existsSync(file))!);
    const baton = [Deno.execPath(), "run", "-A", "--config", join(source, "deno.json"), join(source, "main.ts")];
    await record(`${release.name}-mirror`, baton, MIRROR, async (one) => {
      await one.stores("state.json", /"current":\{[^}]*volume-of-server2/);
      await one.stores("journal.jsonl", /"code":"online"/);
      await one.ask("move", "mirrored", "server1");
    });
  });
}

function recordTransient(release: Release): Promise<void> {
  return inDirectory((source) =>
    inDirectory(async (home) => {
      await unpack(release, source);
      const recorded = ["./cluster.yaml", "./plugins", "./state/applied.json", "./state/committed.json"];
      await run(["tar", "-xzf", join(HERE, `${release.name}.tar.gz`), "--no-same-owner", "-C", home, ...recorded]);
      const script = join(source, "tests/e2e/releases/stored/transient_files.ts");
      await Deno.copyFile(join(HERE, "transient_files.ts"), script);
      await run(
        [Deno.execPath(), "run", "-A", "--config", join(source, "deno.json"), script, home],
        undefined,
        WAIT_MS,
      );
      await pack(`${release.name}-transient`, home);
    })
  );
}

if (import.meta.main) {
  const [name, executable] = Deno.args;
  const release = RELEASES.find((release) => release.name === name);
  if (release === undefined) throw new Error(`name a release: ${RELEASES.map(({ name }) => name).join(", ")}`);
  const baton = [executable ?? await executableOf(release)];
  await record(release.name, baton, SERVICES, (one, two) => operate(release, one, two));
  if (release !== PREVIEW) await recordMirror(release);
  if (isSince(release, THIRD)) {
    await recordTransient(release);
    await record(`${release.name}-power`, baton, POWER, losePower);
  }
}
