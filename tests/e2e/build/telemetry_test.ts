/** An executable with `--telemetry`: its agent sends the log to a collector, and nothing else goes there. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { BUILD_MS } from "../../kit/cache.ts";
import { run } from "../../kit/commands.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

Deno.test("telemetry: the log reaches a collector with its severities, and no token does", async () => {
  await using cluster = await Cluster.on(loopback);
  let sent = "";
  await using collector = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
    const body = await request.text();
    sent += `${new URL(request.url).pathname} ${body.replaceAll(/\n\s*/g, "")}\n`;
    return Response.json({});
  });
  const env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.addr.port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
  };
  const wanted = ["--runtime=registry", "--target=linux-x64", "--telemetry", `--out=${cluster.directory}`];
  await run([Deno.execPath(), "run", "-A", join(ROOT, "packaging/build.ts"), ...wanted], undefined, BUILD_MS);
  const file = ({ statusUrl }: Machine) =>
    `cluster: c
state: state
status: ${new URL(statusUrl).host}
servers: { one: { interconnect: "127.0.0.1:${freePort()}" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { bad: { type: script, command: ["false"], retries: 0, recovery: { target: LocalServer, finalAction: none } } }
`;
  const server = await cluster.add("one", file, { env, executable: join(cluster.directory, "baton-linux-x64") });
  server.start();
  await until("it carries the group", () => online(server));
  const { token } = JSON.parse((await server.baton("token", "operate", "--json")).answer);
  assert.match(token, /^\S{20,}$/);
  await until("the error is exported", () => /"severityText": ?"ERROR",[^}]*Monitor bad detected/.test(sent), {
    describeFailure: () => Promise.resolve(sent),
    withinMs: 20_000,
  });
  assert.equal(await server.stop(), 0);
  assert.match(sent, /one acquired web \(epoch 1\)/);
  assert.match(server.log(), /one acquired web \(epoch 1\)/);
  assert.deepEqual([sent.includes(token), new Set(sent.match(/^\S+/gm))], [false, new Set(["/v1/logs"])]);
});
