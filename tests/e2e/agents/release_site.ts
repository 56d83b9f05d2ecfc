/**
 * Two servers with the file `examples/vip.yaml` of a release. Only the addresses and the state directory differ, and a
 * service with its monitor stands where the example asks for one. The service is a file that exists while it runs.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { run } from "../../kit/commands.ts";
import { happensWithin, until } from "../../kit/wait.ts";
import { replyOf } from "../../kit/agents.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** The longest wait for an outcome. In milliseconds. */
const WAIT_TIMEOUT_MS = 60_000;

/** The preview blocks while it loads the AWS SDK. If a request times out meanwhile, its runtime may crash. */
const RUNTIME_CRASH = /Uncaught \(in promise\) TypeError: Failed to fetch: request body stream errored/;
/** The most attempts for a released executable that crashes in this way. */
const ATTEMPTS = 4;

function withService(example, directory, monitors) {
  const sh = (line) => JSON.stringify(["sh", "-c", `F=${directory}/$BATON_SERVER; ${line}`]);
  const app = `app: { type: script, start: ${sh("echo >>$F.starts; touch $F.up")}, stop: ${sh("rm -f $F.up")} }`;
  const text = example.replace("timing: standard", "$&\nstate: state")
    .replaceAll(/interconnect: [\d.]+/g, () => `interconnect: 127.0.0.1:${freePort()}`)
    .replace("# web: { type: service, service: nginx }", () => app);
  // For the preview, the exit status 1 was only a warning.
  return `${text}  appw:
    type: script
    command: ${sh("test -e $F.up && ! test -e $F.broken || exit 2")}
    interval: 1s
    timeout: 30s
    timing: active
    recovery: { target: app }
${monitors}`;
}

class Site {
  constructor(readonly kit, readonly topology, readonly sandbox, readonly text, readonly executable) {}

  get machines() {
    return this.kit.hosts;
  }

  machine(name) {
    return this.kit.host(name);
  }

  flag(server, name) {
    return join(this.kit.directory, `${server}.${name}`);
  }

  has(server, ...flags) {
    return flags.every((name) => existsSync(this.flag(server, name)));
  }

  starts() {
    return this.machines.map(({ name }) =>
      this.has(name, "starts") ? readFileSync(this.flag(name, "starts")).length : 0
    );
  }

  async powerOff(name) {
    await this.machine(name).powerOff();
    rmSync(this.flag(name, "up"), { force: true });
  }

  /** Returns the exit status of a command. */
  async baton(server, ...args) {
    return (await this.machine(server).ask(...args)).status;
  }

  /** Returns whether the condition comes true. */
  becomes(met) {
    return happensWithin(WAIT_TIMEOUT_MS, met, 100);
  }

  async #get(machine, path, read) {
    const reply = await replyOf(machine, path, 10_000).catch(() => null);
    return reply && read(reply.status, reply.text);
  }

  /** Waits until each server sees that both could take the group. */
  async ready() {
    const isReady = (_, text) => JSON.parse(text).view?.groups[0].servers.every(({ ready }) => ready);
    for (const machine of this.machines) {
      // The releases have no status route in common.
      const sees = async () => {
        assert.doesNotMatch(await this.kit.logs(), RUNTIME_CRASH);
        return await this.#get(machine, "/api/v1/status", isReady) ?? this.#get(machine, "/status", isReady);
      };
      await until(`${machine.name} sees both servers ready`, sees).catch(async (cause) => {
        throw new Error(`${cause.message}, with ${this.executable ?? "today's code"}\n${await this.kit.logs()}`);
      });
    }
  }

  /** Returns the server that has the routes and alone runs the service; null if it runs nowhere. */
  #served() {
    const running = this.topology.servers.filter(({ name }) => this.has(name, "up"));
    assert.ok(running.length < 2, "the service runs on both servers");
    if (running.length === 0) return null;
    const routes = this.sandbox.region.routeTables.flatMap(({ routes }) => routes)
      .filter(({ destination }) => destination === "10.1.0.20/32");
    return routes.every(({ eniId }) => eniId === running[0].eniId) ? running[0].name : "without its routes";
  }

  /** Waits until `expected` serves, and returns what clients and load balancers see then, or in the end. */
  async outcome(expected) {
    let seen;
    await this.becomes(async () => {
      const active = await Promise.all(
        this.machines.map((one) => this.#get(one, "/groups/failover1/active", (code) => code)),
      );
      seen = { served: this.#served(), active, starts: this.starts() };
      return seen.served === expected &&
        this.machines.every(({ name }, at) => (active[at] === 200) === (name === expected));
    });
    return seen;
  }
}

/**
 * Runs a scenario with the example of `release`. `executable`: undefined for today's code. A released executable whose
 * runtime crashed gets another attempt; today's code never does.
 */
export async function play(scenario, release, executable, attempts = executable === undefined ? 1 : ATTEMPTS) {
  let hasCrashed = false;
  const played = playOnce(scenario, release, executable, (logs) => hasCrashed = RUNTIME_CRASH.test(logs));
  await played.catch(() => {});
  return hasCrashed && attempts > 1 ? play(scenario, release, executable, attempts - 1) : played;
}

async function playOnce({ monitors = "", play }, release, executable, readLogs) {
  const example = await run(["git", "-C", ROOT, "show", `${release.commit}:examples/vip.yaml`]);
  const kit = await Cluster.on(loopback);
  const topology = vipTopology();
  const sandbox = await startSandbox(topology, { buckets: ["baton-votes-of-mine"] });
  kit.cleanup.defer(() => sandbox.close());
  kit.cleanup.defer(async () => void readLogs(await kit.logs()));
  const text = withService(`${example.trimEnd()}\n`, kit.directory, monitors);
  const site = new Site(kit, topology, sandbox, text, executable);
  let outcome;
  await kit.run(async () => {
    for (const { name, mac } of topology.servers) {
      await kit.add(name, site.text, {
        mac,
        reachable: ["10.0.10.100", "10.0.20.100"],
        env: sandbox.env(name),
        executable,
      });
    }
    for (const machine of site.machines) machine.start();
    await site.ready();
    await until("the service runs", () => site.starts().some((count) => count > 0));
    // On a busy machine the other server may have been first.
    const isMoved = async () => await site.baton("server1", "move", "failover1", "server1", "--wait", "60") === 0;
    if (!site.has("server1", "starts")) await site.becomes(isMoved);
    const { served } = await site.outcome("server1");
    assert.equal(served, "server1", `${executable ?? "today's code"} begins on ${served}\n${await kit.logs()}`);
    await site.ready();
    await Deno.remove(site.flag("server2", "starts")).catch(() => {});
    outcome = await play(site);
  });
  return outcome;
}
