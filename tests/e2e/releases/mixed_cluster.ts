/**
 * Runs the executables of the first and the latest release beside today's, in one cluster: a rolling upgrade, failovers
 * and commands across the versions, and a downgrade. The tests find the active server from the service, not from the
 * agents.
 */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import manifest from "../../../deno.json" with { type: "json" };
import { buildExecutable } from "../build/executable.ts";
import { countRequests, serveHttp } from "../agents/counted_requests.ts";
import { STANDARD } from "../agents/times.ts";
import { answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { executableOf, FIRST, LATEST } from "./releases.ts";
import { demoCluster } from "../../kit/loopback.ts";

const GROUP = "failover1";
const WAIT = ["--wait", "240"];

/** The two versions, each with the `path` of its executable and its `version`. */
let released, today;

/** Returns the standard output of a command that has to succeed. */
async function done(command) {
  const { status, text, answer } = await command;
  assert.equal(status, 0, text);
  return answer;
}

/** A cluster that was created by a release, with an operator's actions on it. */
class MixedCluster {
  /** The machines that have today's version. */
  upgraded = new Set();

  constructor(cluster) {
    this.observer = cluster.observer;
    this.machines = cluster.machines;
  }

  async found() {
    const [one, ...others] = this.machines;
    for (const machine of this.machines) {
      await serveHttp(machine);
      // On a busy machine, no monitor may start a recovery.
      const file = join(machine.directory, "cluster.yaml");
      const yaml = await Deno.readTextFile(file);
      await Deno.writeTextFile(file, yaml.replaceAll(/(interval: 2s,?\s+timeout): [12]s/g, "$1: 30s"));
    }
    this.observer.start();
    for (const machine of this.machines) machine.start();
    await this.settled();
    await ensureActiveOn(one, others, this.observer);
    await this.serves(one);
  }

  /**
   * Waits until each server sees that all are online and eligible. A server that has shut down may have transferred its
   * vote to the active server, and needs it back before that one is killed.
   */
  async settled() {
    for (const machine of this.machines) {
      await answerOf(machine);
      await until(`${machine.name} sees all servers ready`, async () => {
        const view = (await machine.status())?.view;
        return view?.servers.every(({ name, status, votes }) => status === "online" && votes.includes(name)) &&
          view.groups[0].servers.every(({ name, ready }) => ready || name === this.drained);
      });
    }
  }

  /** Waits until clients are sent to this server and get its answer, and no other server has a part of the group. */
  async serves(machine) {
    await until(
      `${machine.name} serves`,
      async () => this.observer.answering() === machine.name && await online(machine),
    );
    assert.deepEqual(await countRequests(machine)(), { sent: 1, lost: 0 });
    assert.deepEqual(this.observer.activeServers(), [machine.name], this.#evidence());
    assert.equal(this.observer.overlaps, 0, this.#evidence());
  }

  /** The directories are removed after a failure, so its message has to say what each server ran and logged. */
  #evidence() {
    return this.machines.map((machine) => {
      const log = machine.log().trimEnd().split("\n").slice(-12);
      return [`${machine.name}: service ${machine.appRuns()}, addresses [${machine.addresses()}]`, ...log].join("\n  ");
    }).join("\n");
  }

  /** Lets a server vote, but take no group. */
  async drain(machine) {
    await done(machine.baton("drain", machine.name, ...WAIT));
    this.drained = machine.name;
  }

  /** Stops the agent gracefully, and starts that of another version with the same configuration and state. */
  async replace(machine, next, meanwhile = () => {}) {
    assert.equal(await machine.stop(), 0);
    await meanwhile();
    const installed = join(machine.directory, "baton");
    await Deno.remove(installed);
    await Deno.symlink(next.path, installed);
    this.upgraded[next === today ? "add" : "delete"](machine);
    machine.start();
    await until(`${machine.name} answers or ends`, async () => machine.pid === undefined || await machine.status());
    assert.ok(machine.pid, machine.log());
    assert.equal((await answerOf(machine)).version, next.version);
    await this.settled();
  }

  /** Does something that clients must not notice. */
  async unnoticed(carrier, work) {
    this.observer.takeLongest();
    const stop = countRequests(carrier);
    try {
      await work();
    } finally {
      await stop();
    }
    await this.serves(carrier);
    const { sent, lost } = await stop();
    assert.equal(lost, 0, `${lost} of ${sent} requests were lost`);
    assert.equal(this.observer.takeLongest(), null, "the address or a route was gone");
  }

  /** Replaces the active server's agent while the group is frozen. `other` thaws it. */
  replaceFrozen(carrier, version, other) {
    return this.unnoticed(carrier, async () => {
      await done(carrier.baton("freeze", GROUP, ...WAIT));
      await this.replace(carrier, version);
      await this.serves(carrier);
      await done(other.baton("thaw", GROUP, ...WAIT));
    });
  }

  /** Kills the active server's agent, and starts it again when `next` serves. */
  async failOver(carrier, next) {
    await this.settled();
    await carrier.kill();
    await this.serves(next);
    await this.unnoticed(next, async () => {
      carrier.start();
      await this.settled();
    });
  }

  /** Upgrades both servers, and raises the cluster version. */
  async raise(carrier, standby) {
    await this.replace(standby, today);
    await this.replaceFrozen(carrier, today, standby);
    assert.match(await done(carrier.baton("status")), /baton\s+raise-version/);
    await done(carrier.batonOf(released.path, "status"));
    const format = async ({ directory }) => {
      const texts = ["state.json", "state.before.json"].map((name) =>
        Deno.readTextFile(join(directory, "state", name))
      );
      return Math.max(...(await Promise.all(texts)).map((text) => Number(/"format":(\d+)/.exec(text)?.[1])));
    };
    assert.match(await done(standby.baton("raise-version", "--dry-run")), /can be raised to cluster version 2/);
    assert.equal(await format(standby), 1);
    await this.unnoticed(carrier, async () => {
      assert.match(await done(standby.baton("raise-version")), /uses cluster version 2/);
      await until("both have written it", async () => await format(carrier) === 2 && await format(standby) === 2);
    });
    assert.equal(await standby.stop(), 0);
    const { status, text } = await standby.batonOf(released.path, "run", "--server", standby.name);
    assert.equal(status, 1, text);
    assert.match(text, /its\s+format\s+is\s+2/);
  }

  /** Moves the group with the CLI of a version, run on the target server. */
  async move({ path }, to) {
    await this.settled();
    await done(to.batonOf(path, "move", GROUP, to.name, ...WAIT));
    await this.serves(to);
  }

  /** Asserts that the CLI of the other version gets a report of the move from the agents of both servers. */
  async tells(from, to) {
    for (const asked of [from, to]) {
      await until(`${asked.name} knows where the group is online`, async () => {
        const { carrier, servers } = (await answerOf(asked)).view.groups[0];
        return carrier === to.name &&
          servers.every(({ name, status }) => status === (name === to.name ? "online" : "offline"));
      });
      const { path } = this.upgraded.has(asked) ? released : today;
      const { groups } = JSON.parse(await done(asked.batonOf(path, "status", "--json")));
      assert.deepEqual([groups[0].state, groups[0].servers], ["online", [to.name]]);
      assert.match(await done(asked.batonOf(path, "status")), new RegExp(`${GROUP} .*${to.name}`));
      // Each history is written in the background.
      let report;
      await until(`${asked.name} tells the change from the histories of all servers`, async () => {
        report = await asked.batonOf(path, "why", GROUP, "--json");
        const { story, missing } = report.status === 0 ? JSON.parse(report.answer) : {};
        return missing?.length === 0 && story?.from?.server === from.name && story.to?.server === to.name;
      }, { describeFailure: () => report.text });
      assert.match(await done(asked.batonOf(path, "why", GROUP)), new RegExp(`${from.name}.*${to.name}`, "s"));
    }
  }
}

/** Declares the tests for one kind of cluster, one for each of the two releases. */
export function testMixedCluster(kind, title) {
  let built;
  Deno.test.beforeAll(async () => {
    built = await buildExecutable();
    today = { path: resolve(built.path), version: manifest.version };
  });
  Deno.test.afterAll(() => built?.remove());

  for (const release of [FIRST, LATEST]) {
    Deno.test(`${release.name} beside today's version: ${title}`, async (t) => {
      released = { path: await executableOf(release), version: release.name };
      // The latest release has the same cluster version as today's code.
      const canRise = release === FIRST;
      await using cluster = await demoCluster(kind, { executable: released.path, times: STANDARD });
      const mixed = new MixedCluster(cluster);
      const [one, two, three] = cluster.machines;
      // Each step needs the ones before it.
      const step = async (name, work) => assert.ok(await t.step(name, work), name);
      await step("the release creates the cluster", async () => {
        await mixed.found();
        // So each failover goes to the other version, and needs the vote of a server of the first one.
        if (three) await mixed.drain(three);
      });
      await step("a standby is upgraded", () => mixed.unnoticed(one, () => mixed.replace(two, today)));
      if (canRise) {
        await step("the version does not rise beside the release", async () => {
          const { status, text } = await two.baton("raise-version");
          assert.equal(status, 1, text);
          assert.match(text, /Upgrade\s+Baton\s+on\s+server1/);
        });
      }
      await step("a failover to today's version", async () => {
        await mixed.failOver(one, two);
        await mixed.tells(one, two);
      });
      if (three) {
        await step("the third server is upgraded", () => mixed.unnoticed(two, () => mixed.replace(three, today)));
      }
      await step("a failover to the release", () => mixed.failOver(two, one));
      await step("each command line moves the group through the agent of the other version", async () => {
        await mixed.move(released, two);
        await mixed.move(today, one);
        await mixed.tells(two, one);
      });
      await step("the active server is upgraded under a freeze", () => mixed.replaceFrozen(one, today, two));
      await step("its dead man's switch is armed again", () => mixed.failOver(one, two));
      await step("downgrade: the active server under a freeze", () => mixed.replaceFrozen(two, released, one));
      await step("downgrade: an active server without a freeze, and the rest", async () => {
        await mixed.move(today, one);
        await mixed.replace(one, released, () => mixed.serves(two));
        if (three) await mixed.unnoticed(two, () => mixed.replace(three, released));
      });
      await step("the release fails over as before", () => mixed.failOver(two, one));
      if (canRise && !three) {
        await step("an operator raises the version, which rules out a downgrade", () => mixed.raise(one, two));
      }
      assert.equal(cluster.observer.overlaps, 0);
    });
  }
}
