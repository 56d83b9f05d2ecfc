/** The Redis recipe as written, with Debian's unit and a real floating address. */
import assert from "node:assert/strict";
import { startContainers } from "../../kit/guests/container.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { ADDRESS, onServers, SLOW_MS } from "../../kit/guests/shared/new_user.ts";
import { CLI, install, PID, SERVES, settled } from "./redis_recipe.ts";

/** Runs `work` while `client` increments a key through the address, and asserts that no acknowledged write is lost. */
async function underLoad(client: Guest, work: () => Promise<void>): Promise<void> {
  const loop = `while :; do ${CLI} -h ${ADDRESS} -r 100 -i 0.001 incr load >>/root/acknowledged; sleep 0.01; done`;
  await client.run(`systemd-run -q --unit writer sh -c '${loop}'`);
  await client.up("test -s /root/acknowledged");
  await work();
  const numbers = (await client.run("systemctl stop writer; grep -x '[0-9]\\+' /root/acknowledged")).trim().split("\n");
  numbers.push((await client.run(`${CLI} -h ${ADDRESS} incr load`)).trim());
  assert.equal(new Set(numbers).size, numbers.length, "a number was acknowledged twice");
}

Deno.test("redis: existing data survives moves, a reboot, a crash, a hang, a dead agent and a partition", async () => {
  await using guests = await startContainers(2);
  await onServers(guests, async (a, b, init) => {
    const file = await init("--recipe redis");
    await a.run("systemctl start redis-server && redis-cli -e set count 100");
    await Promise.all([a, b].map((guest) => install(guest, file)));
    assert.equal(await settled(a, b), 101);
    assert.match(await b.run("baton check --here --verbose; true", SLOW_MS), /set\s+up\s+for\s+failover/);
    await underLoad(b, async () => {
      await a.run("baton move main b --wait 180", SLOW_MS);
      await settled(b, a);
      await a.run("baton move main a --wait 180", SLOW_MS);
      await settled(a, b);
      await a.run("systemd-run -q --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot");
      await a.reboots(SLOW_MS);
      await settled(b, a);
    });
    await b.run("systemctl kill -s KILL redis-server");
    await settled(a, b);
    await a.run("systemctl kill -s STOP redis-server");
    await settled(b, a);

    const [pid, boot] = [await b.run(PID), await b.bootId()];
    await guests.network.cut("interconnect", b.number);
    await a.up(SERVES, SLOW_MS);
    assert.match(await b.run(`${CLI} role`), /^slave/);
    await guests.network.heal();
    await settled(a, b);
    assert.deepEqual([await b.run(PID), await b.bootId()], [pid, boot]);

    const [hungPid, hungBoot] = [await a.run(PID), await a.bootId()];
    await a.run("systemctl kill -s STOP redis-server; systemctl kill -s KILL --kill-who=main baton");
    assert.equal(await settled(b, a), 108);
    assert.notEqual(await a.run(PID), hungPid);
    assert.equal(await a.bootId(), hungBoot);
    assert.equal(await a.run("journalctl -u baton | grep -c s3cret; true"), "0\n");
  });
});

Deno.test("redis: the recipe of 0.4.0 still works, and the steps in docs/upgrading.md replace it", async () => {
  await using guests = await startContainers(2);
  await onServers(guests, async (a, b, init) => {
    const read = async (path: string) =>
      (await Deno.readTextFile(new URL(path, import.meta.url))).replaceAll("10.1.0.20", ADDRESS);
    const [recipe, manual] = [await read("redis_recipe_0_4.yaml"), await read("../../../docs/upgrading.md")];
    const file = await init("--recipe redis");
    const withResource = (resource: string) =>
      recipe.slice(0, recipe.indexOf("cluster:")) +
      file.slice(file.search(/^cluster:/m)).replace(/redis: \{.*/, () => resource);
    const old = withResource(/primary:[^]*(?=\n +vip:)/.exec(recipe)![0]);
    await Promise.all([a, b].map((guest) => install(guest, old)));
    await settled(a, b);
    await a.run("baton move main b --wait 180", SLOW_MS);
    await settled(b, a);
    await b.run("systemctl kill -s KILL redis-server");
    await settled(a, b);

    const [, commands, resource] = /Redis recipe[^]*?```sh\n([^`]*)[^]*?```yaml\n([^`]*)/.exec(manual)!;
    for (const guest of [a, b]) await guest.run(commands.trim());
    await a.write("/etc/baton/cluster.yaml", withResource(resource.trim()));
    await underLoad(b, async () => {
      await a.run(/Run `(baton reload.*?)`. The group/.exec(manual)![1], SLOW_MS);
      await a.up(`${CLI} -n 15 get baton:stamp | grep -q .`, SLOW_MS);
      const [active, standby, name] = (await a.try(SERVES)).status === 0 ? [a, b, "b"] : [b, a, "a"];
      await settled(active, standby);
      await a.run(`baton move main ${name} --wait 180`, SLOW_MS);
      assert.equal(await settled(standby, active), 5);
    });
  });
});
