/** The checks that speak a protocol, with wrong options and wrong servers. `tests/interop/protocols` has the real servers. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { parseDurationMs } from "../../../core/base/durations.ts";
import { RECIPES } from "../../../core/features/setup/init/recipes.ts";
import type { MonitorPlugin } from "../../../core/plugin/contract.ts";
import { parseOptions } from "../../../core/plugin/option_values.ts";
import { thrownCheckVerdict } from "../../../core/plugin/verdict.ts";
import { builtIns } from "../../../plugins/mod.ts";
import redis from "../../../plugins/redis/monitor.ts";
import { createBench } from "../conformance/bench.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

type Values = Record<string, unknown>;

async function read(type: string, written: Values): Promise<{ plugin: MonitorPlugin; values: Values; said: string }> {
  const plugin = (await builtIns.monitor[type]!()).default as MonitorPlugin;
  const { values, problems } = parseOptions(plugin.options, written, { baseDir: "/etc/baton" });
  return { plugin, values, said: [...problems.map(({ problem }) => problem), ...plugin.validate!(values)].join("\n") };
}

Deno.test("checks: options that contradict each other are rejected, and a password is not shown", async (t) => {
  const place = { host: "127.0.0.1", port: 1 };
  const wrong: [string, Values][] = [
    ["postgresql", { user: "a", password: "hunter2" }],
    ["postgresql", { role: "primary" }],
    ["mysql", { caFile: "ca.pem", tls: "none" }],
    ["tcp", { ...place, send: "PING" }],
    ["tcp", { ...place, send: "a", sendHex: "61", expect: "b" }],
    ["tcp", { ...place, sendHex: "abc", expect: "b" }],
    ["tcp", { ...place, closesWhenFull: true }],
    ["http", { url: "http://127.0.0.1/", status: [200], statusBelow: 500 }],
  ];
  const lines: string[] = [];
  for (const [type, written] of wrong) lines.push(`${type}: ${(await read(type, written)).said}`);
  assert.doesNotMatch(lines.join(), /hunter2/);
  await wording(t, lines);
});

Deno.test("checks: a password in AWS needs a permission, and preflight finds a missing file", async () => {
  await using bench = await createBench();
  const { plugin, values } = await read("mysql", { user: "a", password: "aws:db" });
  assert.match(plugin.permissions!(values)[0]!.resources[0]!, /:secret:db-\?{6}$/);
  const local = (await read("mysql", { user: "a", password: `file:${bench.folder}/password` })).values;
  assert.deepEqual(plugin.permissions!(local), []);
  const found = async (): Promise<string[]> =>
    (await plugin.preflight!(bench.context(local) as never)).map(({ status }) => status);
  assert.deepEqual(await found(), ["warning"]);
  await Deno.writeTextFile(`${bench.folder}/password`, "hunter2", { mode: 0o600 });
  assert.deepEqual(await found(), ["ok"]);
});

for (const [type, more] of [["postgresql", {}], ["mysql", {}], ["tcp", { expect: "+PONG" }]] as const) {
  Deno.test(`${type}: another service on the port is an error, and an abort closes the connection`, async () => {
    await using bench = await createBench();
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { plugin, values } = await read(type, { host: "127.0.0.1", port: listener.addr.port, ...more });
    for (const reply of ["", "SSH-2.0-OpenSSH\r\n", "\x01\0\0\0\x0a", "x".repeat(70_000)]) {
      const verdict = plugin.check(bench.context(values));
      using connection = await listener.accept();
      await connection.write(new TextEncoder().encode(reply));
      await connection.closeWrite().catch(() => {});
      assert.equal((await verdict).status, "error", (await verdict).message);
      if (reply === "") assert.equal((await verdict).symptom, "connection-reset");
    }
    const abort = new AbortController();
    const ended = assert.rejects(plugin.check(bench.context(values, { signal: abort.signal })), { name: "AbortError" });
    using connection = await listener.accept();
    abort.abort();
    await ended;
    while (await connection.read(new Uint8Array(1_024)).catch(() => null) !== null);
  });
}

Deno.test("checks: a refused connection in a helper is an error, and a bug in the drop-in is not", async () => {
  await using bench = await createBench();
  const { http, tcp, signal } = bench.context({});
  const port = freePorts(1)[0]!;
  const calls = [
    http.request(`http://127.0.0.1:${port}/`),
    tcp.connect("127.0.0.1", port, { signal }),
    http.request("no URL"),
    Promise.reject(new TypeError("a bug")),
  ];
  const statuses = await Promise.all(calls.map((call) => call.catch((error) => thrownCheckVerdict(error).status)));
  assert.deepEqual(statuses, ["error", "error", "unknown", "unknown"]);
});

Deno.test("recipes: every check requires a response, and fails within 10 s, or soon after a documented stall", () => {
  // A recycled IIS worker may take 90 s to start, and SQL Server freezes for up to 30 s while it writes a dump.
  const stallsMs = { iis: 90_000, "sql-server": 30_000 };
  // The Redis recipe relies on its resource's automatic monitor.
  const { intervalMs, retries } = redis.defaults!;
  const automatic = { interval: `${intervalMs}ms`, requestTimeout: redis.options.requestTimeout.default, retries };
  for (const [name, text] of Object.entries(RECIPES)) {
    const { groups, monitors } = parse(text);
    const { type, expect, interval, requestTimeout, timeout = requestTimeout, retries } =
      Object.values(groups.main.resources).find(({ check }) => check)?.check ??
        (name === "redis" ? automatic : monitors.leader);
    assert.ok(type !== "tcp" || expect !== undefined, name);
    const silenceMs = (retries + 1) * parseDurationMs(requestTimeout ?? timeout)!;
    const stallMs = stallsMs[name] ?? 0;
    assert.ok(retries > 0 && silenceMs >= stallMs, name);
    assert.ok(parseDurationMs(interval)! + silenceMs < stallMs + 10_000, name);
  }
});
