/** The `redis` resource and check against one real Redis or Valkey. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import monitor from "../../../plugins/redis/monitor.ts";
import resource from "../../../plugins/redis/resource.ts";
import { createBench } from "../../integration/conformance/bench.ts";
import { monitorSuite } from "../../integration/conformance/monitor_suite.ts";
import { resourceSuite } from "../../integration/conformance/resource_suite.ts";
import { sleep } from "../../kit/wait.ts";
import { PASSWORD } from "./fixture.ts";
import { ADDRESS, type Flavor, FLAVORS, RedisServer, SLOW_LOAD } from "./redis_server.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";

const OWN = { replicaOf: ADDRESS, service: "baton-test-none" };
const MANAGED = { role: "primary", managed: true };

async function create(flavor: Flavor, more = {}) {
  const [bench, server] = [await createBench(), new RedisServer(flavor, "127.0.0.1", freePort())];
  await server.start();
  const parsed = ({ options }: typeof monitor | typeof resource, written: object) =>
    bench.context(parseOptions(options, { ...server.login, ...written }, { baseDir: "/" }).values as never);
  return {
    server,
    own: parsed(resource, OWN),
    options: { ...server.login, ...more },
    context: (options: Record<string, unknown>, signal?: AbortSignal) => bench.context(options, signal && { signal }),
    hang: () => server.signal("SIGSTOP"),
    breakIt: () => server.kill(),
    hideIt: () => server.kill().then(() => server.start("rename-command AUTH LOGIN", 'requirepass ""')),
    isActive: () => server.isPrimary(),
    crashHalfway: async () => void await server.cli("replicaof", "no", "one"),
    localDeactivation: true,
    async expect(outcome: string, written = {}) {
      const { status, symptom = "", message } = await monitor.check(parsed(monitor, written));
      assert.equal(`${status} ${symptom}`.trim(), outcome, message);
      assert.ok(!message.includes(PASSWORD), message);
    },
    async [Symbol.asyncDispose]() {
      await server[Symbol.asyncDispose]();
      await bench[Symbol.asyncDispose]();
    },
  };
}

for (const flavor of FLAVORS) {
  resourceSuite(`redis (${flavor})`, resource, () => create(flavor, OWN));
  monitorSuite(`redis (${flavor})`, monitor, () => create(flavor));

  Deno.test(`${flavor}: the check tells the states of a server apart`, async () => {
    await using subject = await create(flavor);
    const { server, expect, own } = subject;
    await expect("normal", { role: "replica" });
    await expect("error role-wrong", MANAGED);
    await expect("error login-refused", { user: "nobody" });
    await expect("error role-unknown", { user: "nobody", role: "replica" });
    await expect("error login-refused", { password: `file:${server.directory}/missing` });
    await resource.activate(activateContext(own, "start", 1));
    await server.fill();
    await server.cli("config", "set", "maxmemory", "1");
    await expect("warning answer-wrong", MANAGED);
    server.signal("SIGSTOP");
    await expect("error silent", { requestTimeout: "200ms" });
    server.signal("SIGCONT");
    await server.compact();
    await server.restart("replicaof no one");
    await expect("error role-wrong", MANAGED);
    await server.restart(...SLOW_LOAD);
    await expect("error starting");
    await resource.deactivate(deactivateContext(own, "emergency-stop"));
    await subject.hideIt();
    await expect("unknown answer-wrong");
    await server.kill();
    await expect("error connection-refused", { password: `file:${server.directory}/missing` });
  });

  for (
    const [outcome, command] of [
      ["warning overloaded", "config set maxclients 1"],
      ["error login-refused", "acl setuser baton resetpass >another"],
    ]
  ) {
    Deno.test(`${flavor}: a primary is demoted without a restart after ${command}`, async () => {
      await using subject = await create(flavor);
      await resource.activate(activateContext(subject.own, "start", 1));
      await subject.server.cli(...command.split(" "));
      // The same login under another path has no kept connection, like an agent that has just started.
      const password = `file:${join(subject.server.directory, "copy")}`;
      await Deno.writeTextFile(password.slice("file:".length), PASSWORD, { mode: 0o600 });
      for (let count = 0; count < 50; count++) {
        await subject.expect(outcome, MANAGED);
        await subject.expect(outcome, { ...MANAGED, password });
      }
      await resource.deactivate(deactivateContext(subject.own, "move"));
      await subject.expect("error role-wrong", MANAGED);
      assert.ok(!JSON.stringify(await resource.stopPlan!(subject.own)).includes(PASSWORD));
    });
  }

  Deno.test(`${flavor}: a promotion waits out a short stall of a drained former primary`, async () => {
    await using subject = await create(flavor);
    const { server, own } = subject;
    await using former = new RedisServer(flavor, "127.0.0.2", server.port);
    await former.start();
    await resource.activate(activateContext(own, "start", 1));
    await resource.deactivate(deactivateContext(own, "move"));
    const there = { ...own, server: "former", options: { ...own.options, host: former.host } };
    await resource.activate(activateContext(there, "start", 1));
    await resource.deactivate(deactivateContext(there, "move"));
    const cluster = () => ({
      stateDir: server.directory,
      peers: [{ name: "former", host: former.host, isDrained: true, wasActive: true }],
    });
    former.signal("SIGSTOP");
    await Promise.all([
      assert.rejects(
        async () => await resource.activate(activateContext({ ...own, cluster }, "start", 1)),
        /may have older/,
      ),
      // Longer than a failover waits for any other server that is out of the cluster.
      sleep(700).then(() => former.signal("SIGCONT")),
    ]);
    assert.ok(!await server.isPrimary());
  });

  Deno.test(`${flavor}: the preflight finds the settings that break the data rules`, async () => {
    await using subject = await create(flavor);
    await subject.server.cli("config", "set", "replica-read-only", "no", "replica-serve-stale-data", "no");
    await Deno.writeTextFile(join(subject.server.directory, "redis.conf"), "# replicaof\n");
    const findings = await resource.preflight!({ ...subject.own, below: [{ options: { ip: ADDRESS } }] } as never);
    assert.match(findings.map(({ remedy }) => remedy).join(), /after.*read-only.*stale-data.*replicaof.*`service`/);
  });
}
