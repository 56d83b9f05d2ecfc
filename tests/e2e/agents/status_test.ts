/**
 * The status of two real agents, for operators and monitoring systems: healthy, with `--watch`, and after their loss.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { askToStop } from "../../../sandbox/demo/ask_to_stop.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { openPair, untilHealthy } from "./pair.ts";
import { until } from "../../kit/wait.ts";
import { BATON } from "../../kit/baton.ts";

Deno.test("status and health: a healthy pair, one server gone, no agent at all, and a watcher that outlives them", async () => {
  await using pair = await openPair();
  pair.host("server1").start();
  pair.host("server2").start();
  await untilHealthy(pair);
  const { answer: text } = await pair.host("server1").ask("status");
  const lines = text.trimEnd().split("\n");
  assert.match(lines[0]!, /^shop: OK since \d{4}-\d\d-\d\d \d\d:\d\d:\d\d \S+ \(.*\)$/, text);
  assert.equal(lines.at(-1)!.replace(/\(.*/, ""), lines[0]!.replace(/\(.*/, ""));
  assert.deepEqual(lines.filter((line) => line.length > 80), []);
  assert.equal(JSON.parse((await pair.host("server2").ask("status", "--json")).answer).schema, 1);
  const file = join(pair.directory, "report.txt");
  await pair.host("server1").ask("report", "--out", file);
  const report = await Deno.readTextFile(file);
  assert.match(report, /\n== .+\n\n-- server2\n\nshop: /);
  assert.match(report, /\n== .+\n\nserver1 - server2, path 1, \S+: last heartbeat /);

  const watch = new Deno.Command(BATON[0]!, {
    args: [...BATON.slice(1), "status", "--watch", "--url", pair.host("server2").statusUrl],
    stdout: "piped",
    stderr: "null",
  }).spawn();
  let seen = "";
  const reading = watch.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({ write: (part) => void (seen += part) }),
  );
  try {
    await until("it shows the cluster", () => /^shop: /m.test(seen));
    await pair.host("server2").kill();
    await until(
      "it says that nobody answers",
      () => /^No agent .*\n\nLast known status:/m.test(seen),
    );
    const before = seen.length;
    pair.host("server2").start();
    await until("it shows the cluster again", () => /^shop: /m.test(seen.slice(before)));
    assert.ok(!seen.includes("\x1b"), "a pipe gets plain text");
  } finally {
    if (Deno.build.os === "windows") askToStop(watch.pid);
    else watch.kill("SIGINT");
  }
  assert.equal((await watch.status).code, 0);
  await reading;

  await untilHealthy(pair);
  await pair.host("server2").kill();
  await until("the reserve is missing", async () => (await pair.host("server1").ask("health", "orders")).status === 1, {
    everyMs: 500,
  });
  assert.deepEqual((await pair.host("server2").ask("health")).status, 3);
});

const TERMINAL = "status --watch: on a terminal it draws on a screen of its own, and q gives the terminal back";
const hasScript = await succeeds("script", "--version");

Deno.test({
  name: TERMINAL,
  ignore: lacks(TERMINAL, "the program script of util-linux", hasScript),
  async fn() {
    const command = [...BATON, "status", "--watch", "--url", "http://127.0.0.1:9"].join(" ");
    const terminal = new Deno.Command("script", {
      args: ["-qec", command, "/dev/null"],
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    let seen = "";
    const reading = terminal.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
      new WritableStream({ write: (part) => void (seen += part) }),
    );
    const keyboard = terminal.stdin.getWriter();
    await until("it draws twice", () => seen.split("\x1b[HNo agent has responded since").length > 2);
    await keyboard.write(new TextEncoder().encode("q"));
    assert.equal((await terminal.status).code, 0);
    await keyboard.close().catch(() => {});
    await reading;
    assert.ok(seen.startsWith("\x1b[?1049h"), JSON.stringify(seen.slice(0, 80)));
    assert.ok(seen.trimEnd().endsWith("\x1b[?1049l"), JSON.stringify(seen.slice(-80)));
  },
});
