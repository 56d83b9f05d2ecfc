/** Two real agents, one receiver that works and one that never answers. */
import assert from "node:assert/strict";
import type { Alert, Notification } from "../../../core/features/notify/alert.ts";
import { assertContains } from "./facts.ts";
import { openPair, untilHealthy } from "./pair.ts";
import { until } from "../../kit/wait.ts";
import { journalOf, jsonOf } from "../../kit/agents.ts";

Deno.test("notify: a failover, the lost server and its return are each reported once", async () => {
  const alerts: (Alert & { server: string })[] = [];
  await using hook = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { server, alerts: news }: Notification = await request.json();
    alerts.push(...news.map((alert) => ({ ...alert, server })));
    return new Response();
  });
  using deaf = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using pair = await openPair(
    `notify:
  hook: { webhook: { url: "http://127.0.0.1:${hook.addr.port}/" }, after: 1s, kinds: [failover, server-silent] }
  deaf: { webhook: { url: "http://127.0.0.1:${deaf.addr.port}/" }, after: 0s, timeout: 1s }
`,
    "{ detection: 6s }",
  );
  const describeAlerts = () => Promise.resolve(JSON.stringify(alerts, null, 2));
  pair.host("server1").start();
  pair.host("server2").start();
  await untilHealthy(pair);
  const { view } = await jsonOf(pair.host("server1"));
  const [lost, left] = view.groups[0].carrier === "server1"
    ? ["server1", "server2"] as const
    : ["server2", "server1"] as const;
  // During a slow start a server may have seemed unreachable.
  const open = () => alerts.reduce((sum, { status }) => sum + { firing: 1, resolved: -1, event: 0 }[status], 0);
  await until("nothing is open", () => open() === 0, { describeFailure: describeAlerts });
  alerts.length = 0;

  await pair.host(lost).kill();
  await until("both are told", () => alerts.length >= 2, { describeFailure: describeAlerts });
  const failover = alerts.find(({ kind }) => kind === "failover")!;
  assert.deepEqual([failover.what, failover.server], [`orders has failed over to ${left}`, left]);
  assert.match(failover.why, new RegExp(`${lost} has been unreachable for .* orders is online after`));

  pair.host(lost).start();
  const aboutLost = () => alerts.filter(({ subject }) => subject.name === lost).map(({ status }) => status);
  await until("its return is told", () => aboutLost().includes("resolved"), { describeFailure: describeAlerts });
  assert.deepEqual(aboutLost(), ["firing", "resolved"]);
  const journal = journalOf(pair.host(left));
  assertContains(journal, { kind: "receiver-fails", receiver: "deaf", message: /\(6 : Timeout/ });
});
