/**
 * Two real agents and a mock service: the status, HTTP API, metrics and alerts of both report what a client
 * experiences.
 */
import assert from "node:assert/strict";
import type { Alert } from "../../../core/features/notify/alert.ts";
import { assertContains } from "./facts.ts";
import { openPair } from "./pair.ts";
import { until } from "../../kit/wait.ts";
import type { LoopbackCluster } from "../../kit/loopback.ts";
import { jsonOf, replyOf } from "../../kit/agents.ts";

const SERVERS = ["server1", "server2"] as const;

async function opened(recovery: string, more = ""): Promise<LoopbackCluster> {
  const pair = await openPair(
    more,
    "{ detection: 6s }",
    (directory) =>
      `groups:
  orders:
    resources:
      app: { type: script, start: ["true"], stop: ["true"] }
      db: { type: service, service: db }
monitors:
  up:
    type: script
    command: [sh, -c, "! test -e ${directory}/broken"]
    interval: 500ms
    timing: active
    recovery: { target: app, reactivations: 0, failovers: 0, ${recovery} }`,
  );
  for (const server of SERVERS) {
    await Deno.mkdir(`${pair.directory}/${server}/machine/services`, { recursive: true });
    await Deno.writeTextFile(`${pair.directory}/${server}/machine/services/db`, "stopped");
    pair.host(server).start();
  }
  return pair;
}

/** Waits until `/readyz` returns this word on both servers. */
async function ready(pair: LoopbackCluster, word: string): Promise<void> {
  for (const server of SERVERS) {
    const readiness = () => replyOf(pair.host(server), "/readyz").then(({ text }) => text, () => "");
    await until(`${server} says ${word}`, async () => (await readiness()).trim() === word);
  }
}

Deno.test("truth: both servers report a broken service, its outage, and a unit that runs on the standby", async () => {
  // A recovery that is under way, and restarts nothing.
  await using pair = await opened(`script: { command: ["true"], count: 99 }`);
  await ready(pair, "ready");
  const { carrier: activeServer } = await jsonOf(pair.host("server1"), "/groups/orders/active");
  const standby = SERVERS.find((server) => server !== activeServer)!;
  const active = async () => (await jsonOf(pair.host(activeServer), "/groups/orders/active")).active;
  const metrics = async () => (await replyOf(pair.host(standby), "/metrics")).text;
  await until(
    "its check has passed",
    async () => /up +normal/.test((await pair.host(activeServer).ask("status")).answer),
  );

  await Deno.writeTextFile(`${pair.directory}/broken`, "");
  await ready(pair, "monitor-error");
  assert.equal(await active(), false);
  assert.match((await pair.host(standby).ask("status")).answer, new RegExp(`orders +failing +${activeServer}`));
  assert.match(await metrics(), /^baton_group_serving{group="orders"} 0$/m);

  await Deno.remove(`${pair.directory}/broken`);
  await ready(pair, "ready");
  assert.equal(await active(), true);
  await until("the standby counts it", async () => /^baton_group_outages_total\S+ 1$/m.test(await metrics()));
  const { story } = await jsonOf(pair.host(standby), "/api/v1/why");
  assertContains(story, {
    group: "orders",
    began: { how: "failed" },
    from: { server: activeServer },
    to: { server: activeServer },
  });

  await Deno.writeTextFile(`${pair.directory}/${standby}/machine/services/db`, "running");
  await ready(pair, "resource-stray");
  assert.equal(await active(), true);
  assert.match(
    (await pair.host(activeServer).ask("status")).answer,
    new RegExp(`CRITICAL: the resource "db" of orders is running on ${standby}`),
  );
});

Deno.test("truth: a stopped agent is reported as a move, and the last server sends its final action's alert before it exits", async () => {
  const alerts: Alert[] = [];
  await using hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    alerts.push(...(await request.json()).alerts);
    return new Response();
  });
  const url = `http://127.0.0.1:${hook.addr.port}/`;
  await using pair = await opened(
    "finalAction: stop-service",
    `notify: { hook: { webhook: { url: "${url}" }, severity: notice, after: 10m } }\n`,
  );
  const describeAlerts = () => Promise.resolve(JSON.stringify(alerts, null, 2));
  await ready(pair, "ready");
  const { carrier: activeServer } = await jsonOf(pair.host("server1"), "/groups/orders/active");
  const last = SERVERS.find((server) => server !== activeServer)!;
  await pair.host(activeServer).stop();
  await until("it is told", () => alerts.length > 0, { describeFailure: describeAlerts });
  assert.deepEqual(alerts.map(({ what }) => what), [`orders has moved to ${last}`]);
  await until("its check has passed", async () => /up +normal/.test((await pair.host(last).ask("status")).answer));

  await Deno.writeTextFile(`${pair.directory}/broken`, "");
  await until("the agent has ended", async () => (await pair.host(last).ask("health")).status === 3);
  const [first, second] = alerts.filter(({ severity }) => severity === "critical");
  assertContains(first, { kind: "final-action", subject: { name: last }, why: /"stop-service"/ });
  assertContains(second, { kind: "group-down", subject: { name: "orders" } });
});
