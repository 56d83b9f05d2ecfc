/** The type `nagios` with the Monitoring Plugins, as Debian has them. */
import assert from "node:assert/strict";
import nagios from "../../../plugins/nagios.ts";
import { createBench } from "../conformance/bench.ts";

const PLUGINS = "/usr/lib/nagios/plugins";

async function check(...command: [string, ...string[]]) {
  await using bench = await createBench();
  return await nagios.check(bench.context({ command }, {}) as never);
}

Deno.test("nagios: the exit status is the verdict, and the first line the message", async () => {
  const verdicts = await Promise.all([0, 1, 2, 3].map((status) => check(`${PLUGINS}/check_dummy`, `${status}`, "so")));
  assert.deepEqual(verdicts.map(({ status, message }) => `${status} ${message}`), [
    "normal OK: so",
    "warning WARNING: so",
    "error CRITICAL: so",
    "unknown UNKNOWN: so",
  ]);
  assert.equal((await check(`${PLUGINS}/check_nothing`)).status, "unknown");
});

Deno.test("nagios: real plugins measure", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const tcp = await check(`${PLUGINS}/check_tcp`, "-H", "127.0.0.1", "-p", `${listener.addr.port}`);
  assert.deepEqual([tcp.status, Object.keys(tcp.measurements!)], ["normal", ["timeMs"]]);
  assert.doesNotMatch(tcp.message, /\|/);
  const disk = await check(`${PLUGINS}/check_disk`, "-w", "100%", "-c", "0", "-p", "/");
  assert.equal(disk.status, "warning");
  assert.ok(disk.measurements!["/_bytes"]! > 1e6);
});

Deno.test("nagios: data in several lines, quoted labels, units and unknown values", async () => {
  const said = "OK | 'it''s full'=12.5%;80 a=2s b=U\nlong text\nmore | c=3KB;1;2;0;9\nd=-1e3 e=7c\n";
  const { message, measurements } = await check("printf", "%s", said);
  assert.equal(message, "OK");
  assert.deepEqual(measurements, { "it's full_percent": 12.5, "aMs": 2_000, "c_bytes": 3_072, "d": -1_000, "e": 7 });
});
