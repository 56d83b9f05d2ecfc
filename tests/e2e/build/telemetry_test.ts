/** An executable with `--telemetry`: its agent sends the log to a collector, and nothing else goes there. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { removeDirectory } from "../../../sandbox/demo/remove_directory.ts";
import { online } from "../../kit/waiting.ts";
import { until } from "../../kit/wait.ts";
import { BUILD_MS } from "../../kit/cache.ts";
import { run } from "../../kit/commands.ts";
import { ROOT } from "../../unit/docs_pages.ts";

Deno.test("telemetry: the log reaches a collector with its severities, and no token does", async () => {
  const directory = await Deno.makeTempDir({ prefix: "baton-telemetry-" });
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
  const [executable, statusPort] = [join(directory, "baton-linux-x64"), freePort()];
  const server = await Machine.make({ name: "one", directory, mac: "", reachable: [], statusPort, env, executable });
  try {
    const wanted = ["--runtime=registry", "--target=linux-x64", "--telemetry", `--out=${directory}`];
    await run([Deno.execPath(), "run", "-A", join(ROOT, "packaging/build.ts"), ...wanted], undefined, BUILD_MS);
    await Deno.writeTextFile(join(directory, "baton.key"), "k".repeat(64), { mode: 0o600 });
    await Deno.writeTextFile(
      join(directory, "cluster.yaml"),
      `cluster: c
state: state
status: 127.0.0.1:${statusPort}
servers: { one: { interconnect: "127.0.0.1:${freePort()}" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { bad: { type: script, command: ["false"], retries: 0, recovery: { target: LocalServer, finalAction: none } } }
`,
    );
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
    assert.match(await Deno.readTextFile(join(directory, "agent.log")), /one acquired web \(epoch 1\)/);
    assert.deepEqual([sent.includes(token), new Set(sent.match(/^\S+/gm))], [false, new Set(["/v1/logs"])]);
  } finally {
    await server.kill();
    await removeDirectory(directory);
  }
});
