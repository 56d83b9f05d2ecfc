/** `baton apply` and `baton reload` while the agent has not stored its first configuration yet. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { until } from "../../kit/wait.ts";

const resource = (name: string) => `      ${name}: { type: script, start: ["true"], stop: ["true"] }\n`;

Deno.test("first configuration: an edit in place is compared with what the agent runs", async () => {
  const kit = await Cluster.on(loopback);
  const first = `cluster: new
state: state
servers: { server1: 127.0.0.1:${freePort()}, server2: 127.0.0.1:${freePort()}, server3: 127.0.0.1:${freePort()} }
groups:
  web:
    resources:
${resource("app")}`;
  // One server of three never has a quorum, so nothing is committed for as long as the test needs.
  const machine = await kit.add("server1", first);
  const write = (text: string, name = "cluster.yaml") => Deno.writeTextFile(join(machine.directory, name), text);
  const baton = (...args: string[]) => machine.ask(...args);
  const changedKeys = async (file: string) => {
    const { status, text, answer } = await baton("apply", join(machine.directory, file), "--dry-run", "--json");
    assert.equal(status, 0, text);
    return JSON.stringify(JSON.parse(answer).keys);
  };
  await kit.run(async () => {
    machine.start();
    await until("the agent answers", async () => Boolean(await machine.status()));
    await write(first + resource("frontend"));
    assert.match(await changedKeys("cluster.yaml"), /frontend/);
    const real = await baton("apply", join(machine.directory, "cluster.yaml"));
    assert.match(real.text, /frontend[^]*quorum/);
    assert.doesNotMatch(real.text, /running a different one/);

    await write(`${first}monitorz: {}\n`);
    await write(first + resource("cache"), "good.yaml");
    assert.match(await changedKeys("good.yaml"), /cache/);
    assert.equal(existsSync(join(machine.directory, "state/committed.json")), false);

    // The first configuration was never committed: it no longer counts once the agent stops, and the next agent runs
    // the edited one.
    await machine.stop();
    await write(first + resource("frontend"));
    assert.equal(await changedKeys("cluster.yaml"), "[]");
    machine.start();
    await until("the agent answers again", async () => Boolean(await machine.status()));
    assert.equal(await changedKeys("cluster.yaml"), "[]");
    assert.match(JSON.stringify((await machine.status()).view.groups), /frontend/);
  });
});
