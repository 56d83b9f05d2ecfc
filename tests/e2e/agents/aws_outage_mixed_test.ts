/**
 * Release 0.4.0 knows neither the hints for cloud addresses nor a move whose author is `awaits-aws`. It meets both here:
 * as a peer while the EC2 API fails, and in its own state after a downgrade.
 */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { buildExecutable } from "../build/executable.ts";
import { executableOf, FOURTH } from "../releases/releases.ts";
import { API_FAULTS } from "../../lab/shapes/api_faults.ts";
import { STANDARD } from "./times.ts";
import { allReady, answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const GROUP = "failover1";
const WAIT = { withinMs: 90_000, everyMs: 100 };

const stored = (machine: Machine, name: string) => Deno.readTextFile(join(machine.directory, "state", name));
const groupOf = async (machine: Machine) => (await answerOf(machine)).view.groups[0];
const authorOf = async (machine: Machine) => (await groupOf(machine)).intent.because?.kind;

async function install(machine: Machine, executable: string): Promise<void> {
  await Deno.remove(join(machine.directory, "baton"));
  await Deno.symlink(resolve(executable), join(machine.directory, "baton"));
}

async function done(machine: Machine, ...args: string[]): Promise<string> {
  const { status, text } = await machine.baton(...args);
  assert.equal(status, 0, text);
  return text;
}

/** Asserts that the agent and the command line of 0.4.0 report on the group. */
async function reports(machine: Machine): Promise<void> {
  assert.equal((await answerOf(machine)).version, FOURTH.name);
  // The history is written in the background.
  await until("the history has a change", async () => (await machine.baton("why", GROUP)).status === 0, WAIT);
  for (const command of [["status"], ["why", GROUP], ["explain", GROUP], ["journal"]]) {
    const text = await done(machine, ...command);
    assert.match(text, new RegExp(GROUP));
    assert.doesNotMatch(text, /undefined|\[object |TypeError/);
  }
}

Deno.test("0.4.0 follows a group that returns during an outage of EC2, and serves it after a downgrade", async (t) => {
  await using parts = new AsyncDisposableStack();
  const today = parts.adopt(await buildExecutable(), (built) => built.remove());
  const released = await executableOf(FOURTH);
  const cluster = parts.use(await demoCluster("three", { executable: released, times: STANDARD }));
  const { machines, observer, sandbox: { faults } } = cluster;
  // Only today's version gives a group back, and only to today's version.
  const [a, b, old] = machines;
  const serves = (machine: Machine) =>
    until(`${machine.name} serves`, async () => await online(machine) && observer.answering() === machine.name, WAIT);
  const hearsAll = (machine: Machine) =>
    until(
      `${machine.name} hears all servers`,
      async () => (await answerOf(machine)).view.servers.every(({ status }) => status === "online"),
      WAIT,
    );
  // Each step needs the ones before it.
  const step = async (name: string, work: () => Promise<void>) => assert.ok(await t.step(name, work), name);

  await step("two servers of today's version start beside 0.4.0", async () => {
    for (const machine of [a, b]) await install(machine, today.path);
    observer.start();
    for (const machine of machines) machine.start();
    await ensureActiveOn(a, [b, old], observer);
    await until("all are ready", () => allReady(a), WAIT);
    await done(old, "drain", old.name);
    for (const machine of [a, b]) {
      await until(`${machine.name} knows of the drain`, async () => !(await groupOf(machine)).servers[2].ready, WAIT);
    }
  });

  await step("0.4.0 accepts the heartbeats of a server that waits for AWS, and its move", async () => {
    const ids = API_FAULTS["api-down"].map((fault) => faults.add(fault));
    assert.equal(await a.stop(), 0);
    await until("the standby waits for AWS", async () => (await groupOf(b)).waiting?.kind === "awaits-aws", WAIT);
    await until("0.4.0 sees its start", async () => (await groupOf(old)).carrier === b.name, WAIT);
    await reports(old);
    a.start();
    await serves(a);
    await until("0.4.0 sees the return", async () => (await groupOf(old)).carrier === a.name, WAIT);
    await until("0.4.0 knows the move's author", async () => await authorOf(old) === "awaits-aws", WAIT);
    await hearsAll(old);
    await reports(old);
    for (const id of ids) faults.remove(id);
  });

  await step("0.4.0 opens the state of today's version, and serves", async () => {
    for (const machine of [old, b, a]) assert.equal(await machine.stop(), 0);
    assert.match(await stored(a, "remembered.json"), /"[^"]*awsvip1":\["\d+",/);
    for (const machine of [a, b]) {
      assert.match(await stored(machine, "state.json"), /"awaits-aws"/);
      await install(machine, released);
    }
    // No peer runs yet, so the move can only come from its own state.
    a.start();
    assert.equal(await authorOf(a), "awaits-aws");
    for (const machine of [b, old]) machine.start();
    await serves(a);
    for (const machine of [a, b]) {
      await hearsAll(machine);
      await reports(machine);
    }
    await until("the standby is ready", async () => (await groupOf(a)).servers[1].ready, WAIT);
    await done(a, "move", GROUP, b.name);
    await serves(b);
  });
  assert.equal(observer.overlaps, 0);
});
