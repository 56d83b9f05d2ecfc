/**
 * The consequence of a failed stop, with real agents: the group is blocked if the resource has never been online or nobody
 * waits for it. Otherwise the machine is shut down.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { assertContains, jsonLines } from "./facts.ts";
import { until } from "../../kit/wait.ts";

/** `ctl NAME start|stop CONF` logs the call, and fails unless the file CONF exists. */
const SCRIPT = `cd "$(dirname "$0")"
echo "$BATON_SERVER $1 $2" >>calls
[ -e "$3" ] || { echo "$3 is missing" >&2; exit 5; }
`;

Deno.test("a failed stop blocks the group of a new resource, and shuts down the machine for an established one", async (t) => {
  const kit = await Cluster.on(loopback);
  using tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const path = (name: string) => join(kit.directory, name);
  const resource = (name: string, conf = "ctl", more = "") => {
    const command = (verb: string) => JSON.stringify(["sh", path("ctl"), name, verb, conf]);
    return `${name}: { type: script, start: ${command("start")}, stop: ${
      command("stop")
    }, activation: { retries: 0 }${more} }`;
  };
  const base = `cluster: shop
key: baton.key
state: state
timing: standard
servers:
  server1: { interconnect: "127.0.0.1:${freePort()}" }
  server2: { interconnect: "127.0.0.1:${freePort()}" }
quorum: { web: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port} } }
groups:
  old: { resources: { ${resource("db")} } }
`;
  await Deno.writeTextFile(path("ctl"), SCRIPT);
  const machines = [await kit.add("server1", base), await kit.add("server2", base)] as const;
  const wait = (what: string, met: () => boolean | Promise<boolean>) => until(what, met, { withinMs: 90_000 });
  const calls = (pattern: RegExp) =>
    Deno.readTextFileSync(path("calls")).split("\n").filter((one) => pattern.test(one));
  const forgetCalls = () => Deno.writeTextFileSync(path("calls"), "");
  const powerFile = ({ directory }: Machine) => join(directory, "machine", "power");
  const run = async (machine: Machine, ...args: string[]) => {
    const { status, text } = await machine.ask(...args);
    assert.equal(status, 0, text);
    return text.replaceAll(/\s+/g, " ");
  };
  const apply = async (...resources: string[]) => {
    const added = resources.length === 0 ? "" : `  added: { resources: { ${resources.join(", ")} } }\n`;
    await Deno.writeTextFile(path("server1/new.yaml"), base + added);
    await run(machines[0], "apply", path("server1/new.yaml"), "--wait", "0");
  };
  const groupOn = async (machine: Machine, group: string) =>
    (await machine.status())?.view.groups.find(({ name }) => name === group);
  /** Waits until the group has this status on a server. Returns that server and the other one. */
  const find = async (group: string, status: string): Promise<[Machine, Machine]> => {
    let at = -1;
    await wait(`${group} is ${status}`, async () => {
      at = (await Promise.all(machines.map((one) => groupOn(one, group)))).findIndex((one) => one?.status === status);
      return at >= 0;
    });
    return [machines[at]!, machines[1 - at]!];
  };
  const quotes = (machine: Machine) =>
    wait(
      `${machine.name} quotes the script`,
      async () =>
        /CRITICAL: added is blocked.*still fails.*status 5: typo is missing/
          .test((await machine.ask("status")).text.replaceAll(/\s+/g, " ")),
    );
  const reportsBlock = (machine: Machine, because: string) =>
    wait(`${machine.name} reports a block: ${because}`, async () => {
      const { answer } = await machine.ask("status", "--json");
      return answer.includes('"group-blocked"') && answer.includes(`"${because}"`);
    });
  const step = async (name: string, work: () => Promise<void>) => {
    assert.ok(await t.step(name, work), name);
    assert.deepEqual(machines.map(powerFile).filter(existsSync), []);
  };

  await kit.run(async () => {
    for (const machine of machines) machine.start();
    await find("old", "online");
    await wait("both have swept", () => calls(/db stop/).length === 2);
    forgetCalls();

    await step("a group with a mistake is blocked, and can be removed", async () => {
      await apply(resource("app", "typo"));
      for (const machine of machines) await quotes(machine);
      await apply();
      for (const machine of machines) await wait("it is gone", async () => !await groupOn(machine, "added"));
      assert.equal(calls(/app start/).length, 1);
      assert.deepEqual(calls(/ db /), []);
    });

    await step("the block outlasts its agent, until an operator ends it", async () => {
      await apply(resource("app", "typo"));
      const [blocked, other] = await find("added", "offline-failure");
      await quotes(other);
      forgetCalls();
      assert.equal(await blocked.stop(), 0);
      assert.equal((await find("old", "online"))[0], other);
      blocked.start();
      await quotes(other);
      assert.deepEqual(calls(/app start/), []);
      await run(other, "unblock", "added", "--yes");
      await wait("it is tried again", () => calls(/app start/).length > 0);
      await quotes(other);
    });

    await step("a corrected file starts it, and touches no other group", async () => {
      forgetCalls();
      await Deno.writeTextFile(path("app.conf"), "");
      const check = `, check: { type: script, command: [test, "!", -e, ${path("broken")}], interval: 1s }`;
      await apply(resource("app", "app.conf", check));
      await find("added", "online");
      assert.deepEqual(calls(/ db /), []);
    });

    await step("after an operator's stop, an established resource blocks its group too", async () => {
      const [active, standby] = await find("added", "online");
      await Deno.remove(path("app.conf"));
      const { status, text } = await active.ask("stop", "added");
      assert.equal(status, 1, text);
      await reportsBlock(standby, "stopped");
      await run(standby, "unblock", "added", "--yes");
      await wait("it is down", async () => (await groupOn(active, "added"))?.status === "offline");
      await Deno.writeTextFile(path("app.conf"), "");
      await run(active, "start", "added");
    });

    await step("once its check fails, the machine ends after the other group has left, and tells why", async () => {
      const [active, standby] = await find("added", "online");
      await run(active, "move", "old", active.name);
      // A standby that still cools down after its failed start would keep the machine on.
      for (const group of ["old", "added"]) {
        const isReady = ({ name, ready }) => name === standby.name && ready;
        await wait("the standby is ready", async () => (await groupOn(active, group)).servers.some(isReady));
      }
      forgetCalls();
      await Deno.remove(path("app.conf"));
      await active.ask("move", "added", standby.name, "--wait", "0");
      await reportsBlock(standby, "still-serves");
      await Deno.writeTextFile(path("broken"), "");
      await wait("the machine is off", () => existsSync(powerFile(active)) && active.pid === undefined);
      await find("old", "online");
      assert.deepEqual(calls(/ db /), [`${active.name} db stop`, `${standby.name} db start`]);
      assert.match(
        active.log(),
        /graceful stop of old[^]*Released old/,
      );
      await Deno.writeTextFile(path("app.conf"), "");
      await Deno.remove(path("broken"));
      await Deno.remove(powerFile(active));
      active.start();
      await wait("the agent is back", async () => (await groupOn(active, "old"))?.carrier === standby.name);
      const why = JSON.parse((await active.ask("why", "--json")).answer);
      const journal = await standby.ask("journal", "--all", "--json");
      for (const reasons of [why.powerActions, jsonLines(journal.answer).map(({ event }) => event.reason)]) {
        const action = reasons.find((reason) => reason?.kind === "power-action");
        assertContains(action, { me: active.name, action: "shutdown" });
        assert.match(JSON.stringify(action.why), /status 5: app\.conf is missing/);
      }
    });
    // A graceful stop would wait for the resources that can't be stopped.
    for (const machine of machines) await machine.kill();
  });
});
