/**
 * Two real agents and a mock service: the status, HTTP API, metrics and alerts of both report what a client
 * experiences.
 */
import assert from "node:assert/strict";
import type { Alert } from "../../../core/features/notify/alert.ts";
import { assertContains } from "./facts.ts";
import { Pair } from "./pair.ts";
import { until } from "../../kit/wait.ts";

const SERVERS = ["server1", "server2"] as const;

async function opened(recovery: string, more = ""): Promise<Pair> {
  const pair = await Pair.open(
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
    pair.start(server);
  }
  return pair;
}

const get = (pair: Pair, server: typeof SERVERS[number], path: string) => fetch(`http://${pair.at(server)}${path}`);

/** Waits until `/readyz` returns this word on both servers. */
async function ready(pair: Pair, word: string): Promise<void> {
  for (const server of SERVERS) {
    const readiness = () => get(pair, server, "/readyz").then((answer) => answer.text(), () => "");
    await until(`${server} says ${word}`, async () => (await readiness()).trim() === word);
  }
}

Deno.test("truth: both servers report a broken service, its outage, and a unit that runs on the standby", async () => {
  // A recovery that is under way, and restarts nothing.
  const pair = await opened(`script: { command: ["true"], count: 99 }`);
  try {
    await ready(pair, "ready");
    const { carrier: activeServer } = await (await get(pair, "server1", "/groups/orders/active")).json();
    const standby = SERVERS.find((server) => server !== activeServer)!;
    const active = async () => (await (await get(pair, activeServer, "/groups/orders/active")).json()).active;
    const metrics = async () => await (await get(pair, standby, "/metrics")).text();
    await until("its check has passed", async () => /up +normal/.test((await pair.ask(activeServer, "status")).text));

    await Deno.writeTextFile(`${pair.directory}/broken`, "");
    await ready(pair, "monitor-error");
    assert.equal(await active(), false);
    assert.match((await pair.ask(standby, "status")).text, new RegExp(`orders +failing +${activeServer}`));
    assert.match(await metrics(), /^baton_group_serving{group="orders"} 0$/m);

    await Deno.remove(`${pair.directory}/broken`);
    await ready(pair, "ready");
    assert.equal(await active(), true);
    await until("the standby counts it", async () => /^baton_group_outages_total\S+ 1$/m.test(await metrics()));
    const { story } = await (await get(pair, standby, "/api/v1/why")).json();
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
      (await pair.ask(activeServer, "status")).text,
      new RegExp(`CRITICAL: the resource "db" of orders is running on ${standby}`),
    );
  } finally {
    await pair.close();
  }
});

Deno.test("truth: a stopped agent is reported as a move, and the last server sends its final action's alert before it exits", async () => {
  const alerts: Alert[] = [];
  await using hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    alerts.push(...(await request.json()).alerts);
    return new Response();
  });
  const url = `http://127.0.0.1:${hook.addr.port}/`;
  const pair = await opened(
    "finalAction: stop-service",
    `notify: { hook: { webhook: { url: "${url}" }, severity: notice, after: 10m } }\n`,
  );
  const describeAlerts = () => Promise.resolve(JSON.stringify(alerts, null, 2));
  try {
    await ready(pair, "ready");
    const { carrier: activeServer } = await (await get(pair, "server1", "/groups/orders/active")).json();
    const last = SERVERS.find((server) => server !== activeServer)!;
    await pair.end(activeServer, "SIGTERM");
    await until("it is told", () => alerts.length > 0, { describeFailure: describeAlerts });
    assert.deepEqual(alerts.map(({ what }) => what), [`orders has moved to ${last}`]);
    await until("its check has passed", async () => /up +normal/.test((await pair.ask(last, "status")).text));

    await Deno.writeTextFile(`${pair.directory}/broken`, "");
    await until("the agent has ended", async () => (await pair.ask(last, "health")).status === 3);
    const [first, second] = alerts.filter(({ severity }) => severity === "critical");
    assertContains(first, { kind: "final-action", subject: { name: last }, why: /"stop-service"/ });
    assertContains(second, { kind: "group-down", subject: { name: "orders" } });
  } finally {
    await pair.close();
  }
});
