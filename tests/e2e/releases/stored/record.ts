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
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Etcd } from "../../../interop/independent/etcd.ts";
import { run } from "../../../kit/commands.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { until } from "../../../kit/wait.ts";
import { executableOf, FOURTH, isSince, PREVIEW, type Release, RELEASES, THIRD, unpack } from "../releases.ts";
import { Cluster } from "../../../kit/cluster.ts";
import { loopback } from "../../../kit/loopback.ts";
import { freePort } from "../../../../sandbox/demo/ports.ts";
import type { Command, Machine } from "../../../../sandbox/demo/machine.ts";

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

const SOON = { withinMs: WAIT_MS };

/** Repeats a command until the agent accepts it. */
async function insist(server: Machine, ...words: string[]): Promise<void> {
  await until(words.join(" "), async () => (await server.ask(...words)).status === 0, SOON);
}

/** Waits until a file of the state directory has this content. */
async function stores(server: Machine, name: string, pattern: RegExp): Promise<void> {
  const text = () => Deno.readTextFile(join(server.directory, "state", name)).catch(() => "");
  await until(`${name} has ${pattern}`, async () => pattern.test(await text()), SOON);
}

const carried = (group: string) =>
  new RegExp(`"${group}":\\{"epoch":\\d+,"holder":"server1","won":true,"released":false`);

/** Lets a final action reboot the server, and starts its agent again. */
async function reboot(server: Machine): Promise<void> {
  await insist(server, "fail", "machine");
  await stores(server, "power.json", /reboot/);
  await server.stop();
  await Deno.remove(`${server.directory}/machine/power`).catch(() => {});
  server.start();
}

/**
 * Causes a power action of the agent, and then one of its dead man's switch before the reason for the first is removed.
 */
async function losePower(one: Machine): Promise<void> {
  await stores(one, "state.json", carried("stuck"));
  await reboot(one);
  await insist(one, "move", "stuck", "server1");
  await Deno.writeTextFile(`${one.directory}/machine/stuck`, "");
  await one.kill();
  await stores(one, "switch.stuck.reason", /status/);
  await stores(one, "power.reason", /reboot/);
}

/** Performs every operation on a cluster that leaves something in a file. */
async function operate(release: Release, one: Machine, two: Machine): Promise<void> {
  await stores(one, "state.json", carried("running"));
  // An agent writes its first records only some seconds after its start.
  if (release !== PREVIEW) await stores(one, "history.db-wal", /"kind":"online"/);
  await reboot(one);
  for (const group of GROUPS) await insist(one, "move", group, "server1");
  const file = await Deno.readTextFile(join(one.directory, "cluster.yaml"));
  await Deno.writeTextFile(join(one.directory, "new.yaml"), file.replace("interval: 1s", "interval: 2s"));
  await insist(one, "apply", "new.yaml");
  await insist(one, "stop", "stopped");
  await insist(one, "fail", "service");
  await stores(one, "state.json", /final.action/);
  if (release === PREVIEW) return;
  await one.baton("token", "view");
  await one.baton("key", "--add");
  await insist(one, "suspend", "machine");
  await insist(two, "drain", "server2");
  await insist(one, "freeze", "frozen", "--reason", "an upgrade");
  await stores(one, "frozen.frozen.digest", /./);
  await stores(one, "history.db-wal", /"kind":"frozen"/);
  if (isSince(release, THIRD)) await stores(one, "remembered.json", /start-time/);
  if (isSince(release, FOURTH)) await stores(one, "configurations.json", /"generation":1/);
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
  baton: Command,
  groups: string,
  scene: (one: Machine, two: Machine) => Promise<void>,
): Promise<void> {
  await using etcd = await Etcd.start();
  await using cluster = await Cluster.on(loopback);
  const file = `cluster: c
key: baton.key
state: state
timing: { detection: 15s }
servers:
  server1: { interconnect: "127.0.0.1:${freePort()}" }
  server2: { interconnect: "127.0.0.1:${freePort()}" }
quorum:
  store: { type: etcd, endpoints: ["${etcd.url}"] }
${groups}`;
  const key = await run([...baton, "key"], undefined, WAIT_MS);
  const options = {
    key,
    command: baton,
    env: { AWS_EC2_METADATA_DISABLED: "true" },
    files: { "plugins/noting.js": DROP_IN },
  };
  const [one, two] = [await cluster.add("server1", file, options), await cluster.add("server2", file, options)];
  one.start();
  two.start();
  await scene(one, two);
  // Stop it as at a crash, while its votes are still outstanding.
  if (one.pid) Deno.kill(one.pid, "SIGSTOP");
  const copy = join(cluster.directory, "copy");
  await run(["cp", "-a", one.directory, copy]);
  for (const name of ["machine", "agent.log"]) await Deno.remove(join(copy, name), { recursive: true });
  const { kvs } = await etcd.ask("/v3/kv/range", { key: btoa("/baton/c/"), range_end: btoa("/baton/c0") });
  await Deno.mkdir(join(copy, "witness"));
  for (const { key, value } of kvs as { key: string; value: string }[]) {
    await Deno.writeTextFile(join(copy, "witness", atob(key).split("/").at(-1)!), atob(value));
  }
  // The agent keeps its executable under a second name, and recreates that at each start.
  await run(["find", copy, "-type", "f", "-size", "+10M", "-delete"]);
  await pack(name, copy);
}

function recordMirror(release: Release): Promise<void> {
  return inDirectory(async (source) => {
    await unpack(release, source);
    const types = ["plugins/mirror-disk/resource.ts", "plugins/resources/mirror-disk.ts"].map((file) =>
      join(source, file)
    );
    await Deno.copyFile(join(HERE, "fake_mirror.ts"), types.find((file) => existsSync(file))!);
    const baton: Command = [
      Deno.execPath(),
      "run",
      "-A",
      "--config",
      join(source, "deno.json"),
      join(source, "main.ts"),
    ];
    await record(`${release.name}-mirror`, baton, MIRROR, async (one) => {
      await stores(one, "state.json", /"current":\{[^}]*volume-of-server2/);
      await stores(one, "journal.jsonl", /"code":"online"/);
      await insist(one, "move", "mirrored", "server1");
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
      await Deno.mkdir(dirname(script), { recursive: true });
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
  const baton: Command = [executable ?? await executableOf(release)];
  await record(release.name, baton, SERVICES, (one, two) => operate(release, one, two));
  if (release !== PREVIEW) await recordMirror(release);
  if (isSince(release, THIRD)) {
    await recordTransient(release);
    await record(`${release.name}-power`, baton, POWER, losePower);
  }
}
