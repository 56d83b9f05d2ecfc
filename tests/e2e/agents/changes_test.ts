/** Everyday configuration changes on real agents. A client sends requests all the time, and none may be lost. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { newKey } from "../../kit/cluster.ts";
import { allRun, answers, apply, command, failsOver, fileOf, freeAddress, withFleet } from "./fleet.ts";
import { allReady, answerOf } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";

const statusText = async (machine) => (await machine.ask("status")).text;
const pair = () => ({ server1: freeAddress(), server2: freeAddress() });

Deno.test("changes: a server is added and another one removed while it runs; the new one takes over later", () =>
  withFleet(async (fleet) => {
    const servers = pair();
    const [one, two] = await fleet.start(servers);
    const lostNothing = fleet.watch(one);

    const server3 = freeAddress();
    const grown = fileOf({ ...servers, server3 });
    await apply(two, grown);
    const three = await fleet.add("server3", grown);
    three.start();
    await until("server3 is ready", async () => await allReady(one) && await allReady(three));

    const shrunk = fileOf({ server1: servers.server1, server3 });
    await apply(one, shrunk);
    await allRun([one, three], shrunk);
    await until("the agent of server2 has left", () => two.pid === undefined);
    assert.equal(await two.stop(), 3);
    await until("server3 is ready", () => allReady(one));
    await lostNothing();
    await failsOver(one, three);
  }));

Deno.test("changes: a dead server is removed; when it returns with its old configuration, it reports that and starts nothing", () =>
  withFleet(async (fleet) => {
    const servers = pair();
    const [one, two, three] = await fleet.start({ ...servers, server3: freeAddress() });
    const lostNothing = fleet.watch(one);
    await three.kill();
    await until("it is missed", async () => (await one.status())?.view.servers[2].status === "offline");
    await apply(one, fileOf(servers));
    await allRun([one, two], fileOf(servers));
    three.start();
    await until("it knows", () => /server3 was removed/.test(three.log()));
    assert.equal(await answers(three), false);
    await lostNothing();
  }));

for (const option of ["--gone", "--without"]) {
  Deno.test(`changes: apply ${option} replaces a dead server by one with another address, once it is proven gone`, () =>
    withFleet(async (fleet) => {
      const servers = pair();
      const [one, old] = await fleet.start(servers);
      const lostNothing = fleet.watch(one);
      await old.kill();
      await until("it is missed", async () => (await one.status())?.view.servers[1].status === "offline");

      const text = fileOf({ ...servers, server2: freeAddress("127.0.0.2") });
      await apply(one, text, [option, "server2"]);
      const two = await fleet.add("server2", text);
      two.start();
      if (option === "--without") {
        await until("it waits for a proof", async () => /confirm-stopped server2/.test(await statusText(one)));
        assert.equal(await allReady(one), false);
        await command(one, ["confirm-stopped", "server2", "--yes"]);
      }
      await until("the new machine is ready", async () => await allReady(one) && await allReady(two));
      await lostNothing();
      await failsOver(one, two);
    }));
}

Deno.test("changes: a longer timing, a shorter timing and a stopTime; the dead man's switch uses the last one", () =>
  withFleet(async (fleet) => {
    const servers = pair();
    const [one, two] = await fleet.start(servers);
    const lostNothing = fleet.watch(one);
    const files = [{ timing: "{ detection: 20s }" }, { timing: "standard" }, {
      timing: "standard",
      group: "stopTime: 8s",
    }];
    for (const [index, parts] of files.entries()) {
      await apply(two, fileOf(servers, parts));
      await allRun([one, two], fileOf(servers, parts));
      await until(
        "the lease has the new times",
        async () => (await answerOf(one)).reasons.filter(({ kind }) => kind === "retimed").length > index,
      );
    }
    assert.equal((await answerOf(one)).view.groups[0].epoch, (await answerOf(two)).view.groups[0].epoch);
    await lostNothing();
    await failsOver(one, two);
  }));

Deno.test("changes: a new drop-in and a later version of it are distributed with the configuration", () =>
  withFleet(async (fleet) => {
    const servers = pair();
    const [one, two] = await fleet.start(servers);
    const lostNothing = fleet.watch(one);
    const text = fileOf(servers, {
      more: "monitors: { w: { type: well, interval: 1s, recovery: { target: app } } }\n",
    });
    const plugins = join(two.directory, "plugins");
    await Deno.mkdir(plugins, { recursive: true });
    await Deno.writeTextFile(
      join(plugins, "well.ts"),
      `import { message } from "./message.ts";
export default { kind: "monitor", description: "Well.", options: {}, check: async () => ({ status: "normal", message }) };`,
    );
    for (const message of ["first", "second"]) {
      await Deno.writeTextFile(join(plugins, "message.ts"), `export const message = "${message}";`);
      await apply(two, text);
      for (const machine of [one, two]) {
        await until(
          `${machine.name} runs the ${message} version`,
          async () => (await machine.status())?.view.monitors.find(({ name }) => name === "w")?.message === message,
        );
      }
    }
    await lostNothing();
  }));

Deno.test("changes: a drop-in script that is not UTF-8 is refused with its encoding, unless all servers have it", () =>
  withFleet(async (fleet) => {
    const servers = pair();
    const [one, two] = await fleet.start(servers);
    const text = fileOf(servers, { more: "monitors: { w: { type: well, recovery: { target: app } } }\n" });
    const save = async (machine, encoding: "utf8" | "latin1") => {
      await Deno.mkdir(join(machine.directory, "plugins"), { recursive: true });
      await Deno.writeFile(join(machine.directory, "plugins", "well.sh"), Buffer.from("# prüfen\nexit 0\n", encoding));
    };
    const problem = /error.*well\.sh.*legacy\s+encoding.*UTF-8\s+without\s+BOM/s;
    await save(two, "latin1");
    assert.match(await apply(two, text, [], 1), problem);
    await save(one, "latin1");
    await apply(two, text);
    await allRun([one, two], text);
    await save(two, "utf8");
    await apply(two, text);
    await until("it is reported", async () => (await two.status())?.file.others[0].dropIns?.["well.sh"] !== undefined);
    await save(two, "latin1");
    assert.match(await apply(two, text, [], 1), problem);
  }));

Deno.test("changes: a second cluster with the same name and bucket writes nothing there, and reports why", () =>
  withFleet(async (fleet) => {
    const [production] = await fleet.start(pair());
    const lostNothing = fleet.watch(production);
    const record = () => [...fleet.sandbox.buckets.values()][0].get("baton/fleet/web");
    await until("production has a record", () => record() !== undefined);
    const writer = () => /"writer":"([^"]+)"/.exec(new TextDecoder().decode(record().body))?.[1];
    const before = writer();

    const staging = pair();
    const [one, two] = await fleet.start(staging, fileOf(staging), newKey());
    await command(one, ["move", "web", "server2"]);
    await until("staging has moved", () => answers(two));
    await until("its status says why", async () => /another\s+cluster/.test(await statusText(one)));
    assert.match((await one.baton("check", "--here", "--server", "server1")).text, /another\s+cluster/);
    assert.deepEqual([writer(), typeof before], [before, "string"]);
    await lostNothing();
  }));
