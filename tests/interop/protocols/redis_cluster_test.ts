/** The `redis` resource under real agents. `tests/lab/systemd/redis_test.ts` has the cases that need systemd. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { PASSWORD } from "./fixture.ts";
import { FLAVORS, SLOW_LOAD } from "./redis_server.ts";
import { move, type Server, Site } from "./redis_site.ts";

const refusals = (server: Server) => server.machine.log().split("Released main").length - 1;

async function refusesAgain(site: Site, server: Server) {
  const count = () => server.machine.log().split("older data").length, before = count();
  await site.until(`${server.name} refuses again`, async () => {
    assert.ok(!await server.isPrimary(), server.machine.log());
    return count() > before;
  });
}

for (const flavor of FLAVORS) {
  Deno.test(`${flavor}: a move to a standby that is not ready is refused, or undone if forced`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    const isRefused = async (reason: RegExp) => {
      await site.reports(a, reason);
      assert.ok(!(await move(a, b)).success);
      assert.ok(a.holdsAddress);
    };
    await a.fill();
    await site.settled();
    site.lagMs = Infinity;
    await isRefused(/lags behind/);
    site.lagMs = 0;
    await b.compact();
    await b.restart(...SLOW_LOAD);
    await isRefused(/is loading/);
    await a.cli("config", "set", "rdb-key-save-delay", "20000");
    await b.cli("config", "set", "key-load-delay", "0");
    await isRefused(/is synchronizing/);
    await a.cli("config", "set", "rdb-key-save-delay", "0");
    await a.cli("client", "kill", "type", "replica");
    await site.settled();
    await b.cutOff();
    await isRefused(/is not connected/);
    await a.cli("set", "latest", "1");
    assert.ok(!(await move(a, b, "--force")).success);
    await site.serves(a);
    assert.equal(await a.cli("get", "latest"), "1");
  });

  Deno.test(`${flavor}: a drain to a standby that can't catch up is undone`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    // The existing link keeps the standby ready, but it can't open the one for the handover.
    await b.cli("config", "set", "masterauth", "wrong");
    assert.ok(!(await a.baton("drain", a.name)).success);
    await site.until("b refuses", () => b.machine.log().includes("db.force"));
    await site.serves(a);
  });

  for (const standby of ["drained", "manual"]) {
    Deno.test(`${flavor}: a rebooted primary does not wait for a ${standby} standby`, async () => {
      await using site = await Site.create(flavor, "ab", standby === "manual" ? { failover: "manual" } : {});
      const [a, b] = await site.run();
      if (standby === "drained") assert.ok((await a.baton("drain", b.name)).success);
      await a.cli("set", "latest", "1");
      await a.machine.stop();
      await a.restart();
      a.startAgent();
      await site.until("a decides", () => a.holdsAddress || a.machine.log().includes("db.force"));
      assert.ok(a.holdsAddress, a.machine.log());
      await a.shows("state=online");
      await b.shows("master_link_status:up");
      await a.restart();
      await site.serves(a);
      assert.equal(await a.cli("get", "latest"), "1");
    });
  }

  Deno.test(`${flavor}: with manual failover, an operator can move away from a dead Redis`, async () => {
    await using site = await Site.create(flavor, "ab", { failover: "manual" });
    const [a, b] = await site.run();
    await a.kill();
    await site.until("a gives up", () => a.machine.log().includes("Released main"));
    const { success, text } = await move(a, b, "--force");
    assert.ok(success, text);
    await site.serves(b);
  });

  Deno.test(`${flavor}: with manual failover, a move that would lose a write can be taken back`, async () => {
    await using site = await Site.create(flavor, "ab", { failover: "manual" });
    const [a, b] = await site.run();
    await b.cutOff();
    await a.cli("set", "latest", "1");
    assert.ok(!(await move(a, b, "--force")).success);
    await site.until("b gives up", () => b.machine.log().includes("Released main"));
    assert.ok((await move(b, a)).success);
    assert.equal(await a.cli("get", "latest"), "1");
  });

  Deno.test(`${flavor}: with more retries, a long command causes no recovery`, async () => {
    await using site = await Site.create(flavor, "ab", {}, { monitor: { retries: 15 } });
    for (const server of site.servers) await server.restart("enable-debug-command yes");
    const [a] = await site.run();
    assert.equal(await a.cli("debug", "sleep", "12"), "OK");
    await site.settled();
    assert.ok(!a.machine.log().includes("Stopped the resource"), a.machine.log());
  });

  for (const stopped of ["nothing", "Redis", "the agent", "Redis and the standby's agent"]) {
    Deno.test(`${flavor}: a standby that is behind waits out a forced drain, with ${stopped} stopped`, async () => {
      await using site = await Site.create(flavor);
      const [a, b] = await site.run();
      const hasRefused = (times: number) =>
        site.until(`b has refused ${times} times`, async () => {
          assert.ok(!await b.isPrimary(), `${a.machine.log()}\n${b.machine.log()}`);
          return refusals(b) >= times;
        });
      await b.cutOff();
      await a.cli("set", "latest", "1");
      await a.baton("drain", a.name, "--force", "--wait", "1");
      await hasRefused(1);
      if (stopped.startsWith("Redis")) await a.kill();
      if (stopped === "the agent") await a.machine.stop();
      if (stopped.includes("standby")) {
        await b.machine.stop();
        b.startAgent();
      }
      await hasRefused(2);
      if (stopped.startsWith("Redis")) await a.start();
      if (stopped === "the agent") a.startAgent();
      await site.until("the drain is ended", async () => (await a.baton("undrain", a.name)).success);
      await site.serves(a);
      assert.equal(await a.cli("get", "latest"), "1");
    });
  }

  Deno.test(`${flavor}: a standby whose Redis was down at a forced drain waits too`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    await b.kill();
    await a.cli("set", "latest", "1");
    await a.baton("drain", a.name, "--force", "--wait", "1");
    await site.until("b has refused", () => refusals(b) > 0);
    await a.kill();
    await b.start();
    await refusesAgain(site, b);
    assert.ok(b.machine.log().includes(`baton undrain ${a.name}`));
  });

  Deno.test(`${flavor}: a standby that is behind two servers waits for the drained one`, async () => {
    await using site = await Site.create(flavor, "abc");
    const [first] = await site.run(), [a, b, c] = site.servers;
    if (first !== c) assert.ok((await move(first, c)).success);
    await site.settled();
    await a.cutOff();
    await c.cli("set", "older", "1");
    await site.until("b has the write", async () => await b.cli("get", "older") === "1");
    await b.cutOff();
    await c.cli("set", "latest", "1");
    await c.baton("drain", c.name, "--force", "--wait", "1");
    await site.until("both have refused", () => refusals(b) > 0 && a.machine.log().includes("older data"));
    await c.kill();
    await b.machine.stop();
    await refusesAgain(site, a);
  });

  Deno.test(`${flavor}: a standby that is behind and joins after a forced drain waits too`, async () => {
    await using site = await Site.create(flavor, "abc");
    const [a, b, c] = await site.run();
    await a.baton("drain", c.name);
    await b.machine.stop();
    await b.cutOff();
    await a.cli("set", "latest", "1");
    await a.baton("drain", a.name, "--force", "--wait", "1");
    await site.until("a has stopped", async () => !await a.isPrimary());
    await a.baton("start", "main", "--wait", "1");
    b.startAgent();
    await site.until("b has tried twice", async () => {
      assert.ok(!await b.isPrimary(), `${a.machine.log()}\n${b.machine.log()}`);
      return refusals(b) >= 2;
    });
    assert.ok((await a.baton("undrain", a.name)).success);
    await site.serves(a);
    assert.equal(await a.cli("get", "latest"), "1");
  });

  Deno.test(`${flavor}: a standby's first attempt waits for a drained server whose agent is off`, async () => {
    await using site = await Site.create(flavor, "abc");
    const [a, b, c] = await site.run();
    for (const standby of [b, c]) {
      await a.baton("drain", standby.name);
      await standby.cutOff();
    }
    await a.cli("set", "latest", "1");
    await a.baton("drain", a.name, "--force", "--wait", "20");
    await a.machine.stop();
    assert.notEqual(await b.cli("get", "latest"), "1");
    assert.ok((await b.baton("undrain", b.name)).success);
    await b.baton("start", "main", "--wait", "1");
    await refusesAgain(site, b);
    assert.equal(await a.cli("get", "latest"), "1");
  });

  Deno.test(`${flavor}: a restarted primary yields only to newer data`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    await a.cli("set", "first", "1");
    await site.settled();
    await a.restartEmpty();
    await site.serves(b);
    await site.settled();
    // From here on, b's disk is stale.
    await b.cli("config", "set", "appendonly", "no");
    await b.cli("set", "second", "1");
    await site.settled();
    await b.restart();
    await site.serves(a);
    await site.settled();

    await b.cutOff();
    await a.cli("set", "third", "1");
    const stamp = (server: Server) => server.cli("-n", "15", "get", "baton:stamp");
    await site.until("the write is stamped", async () => await stamp(a) !== await stamp(b));
    await a.restart();
    await site.serves(a);

    await b.cli("config", "set", "masterauth", PASSWORD);
    await site.settled();
    await b.machine.stop();
    await a.restart();
    await site.serves(a);
    await b.kill();
    await a.restart();
    await site.serves(a);
    assert.equal(await a.cli("exists", "first", "second", "third"), "3");
  });

  Deno.test(`${flavor}: an empty replica takes over only when an operator forces it`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    await b.restartEmpty("masterauth wrong");
    await a.kill();
    await a.machine.stop();
    await site.until("b refuses", () => b.machine.log().includes("db.force"));
    assert.ok(!b.holdsAddress && !await b.isPrimary());
    assert.match((await b.baton("status")).text, /is\s+empty/);
    const order = join(b.machine.directory, "state/db.force");
    await Deno.writeTextFile(order, "");
    await b.baton("start", "main");
    await site.serves(b);
    assert.ok(!existsSync(order));
  });

  Deno.test(`${flavor}: existing data decides the first start, and a flushed data set fails over`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = site.servers;
    await b.cli("replicaof", "no", "one");
    await b.cli("set", "old", "1");
    await site.run();
    assert.equal(await a.cli("get", "old"), "1");
    await b.cli("flushall");
    await site.until("a is flushed", async () => await a.cli("dbsize") === "0");
    await b.kill();
    await site.serves(a);
  });

  Deno.test(`${flavor}: without a primary, a replica is promoted once it has loaded`, async () => {
    await using site = await Site.create(flavor);
    const [a, b] = await site.run();
    await a.fill();
    await site.settled();
    await b.compact();
    await b.restart(...SLOW_LOAD);
    await a.kill();
    await a.machine.stop();
    await site.until(
      "b starts the group",
      async () => (await b.view()).groups[0].resources[0].status === "online-pending",
    );
    assert.ok(!b.holdsAddress && !await b.isPrimary());
    await b.cli("config", "set", "key-load-delay", "0");
    await site.serves(b);
    assert.equal(await b.cli("exists", "1", "10000"), "2");
  });

  Deno.test(`${flavor}: when the agent dies, Redis is demoted, and the newest standby takes over`, async () => {
    await using site = await Site.create(flavor, "abc");
    const [a, b, c] = await site.run();
    await b.cutOff();
    await a.cli("set", "latest", "1");
    await site.until("c replicates", async () => await c.cli("get", "latest") === "1");
    await a.machine.kill();
    await site.serves(c);
    assert.match(await a.cli("set", "x", "1"), /^READONLY/);
  });
}
