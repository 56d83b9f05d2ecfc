/** Commands that run until they are interrupted, as separate processes against a scripted fake agent. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Store } from "../../../core/features/history/store.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { statusOf } from "../../unit/cli/healthy_status.ts";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

/** A command that has not exited by then counts as hanging. */
const EXIT_TIMEOUT_MS = 20_000;

function recordOf(server: string, number: number): HistoryRecord {
  const event = { type: "connection-closed", peer: "server3" } as const;
  return { server, incarnation: `life-${server}`, number, atMs: number, wallMs: Date.now(), event };
}

/** A fake agent that returns something new for each request. */
function agent() {
  let requests = 0;
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
    requests += 1;
    if (new URL(request.url).pathname === "/api/v1/status") {
      const status = statusOf();
      const servers = status.view.servers.map((one) => ({ ...one, status: requests % 2 === 0 ? "offline" : "online" }));
      return Response.json({ ...status, view: { ...status.view, servers } });
    }
    return Response.json({
      server: "server1",
      nowMs: Date.now(),
      records: [recordOf("server1", requests)],
      missing: [],
    });
  });
}

function start(...args: string[]): Deno.ChildProcess {
  return batonCommand(args, {
    env: { NO_COLOR: "1", BATON_TOKEN: "t" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

/** Resolves with the exit status; with null if the process had to be killed. */
async function endOf(child: Deno.ChildProcess): Promise<number | null> {
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    child.kill("SIGKILL");
  }, EXIT_TIMEOUT_MS);
  const { code } = await child.status;
  clearTimeout(timer);
  return late ? null : code;
}

Deno.test({
  name: "endless commands: they exit when their output is closed",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const server = agent();
    const url = `http://127.0.0.1:${server.addr.port}`;
    try {
      for (const args of [["status", "--watch"], ["journal", "--all", "--json", "--follow"]]) {
        const child = start(...args, "--url", url);
        const reader = child.stdout.getReader();
        assert.equal((await reader.read()).done, false, args.join(" "));
        await Promise.all([reader.cancel(), child.stderr.cancel()]);
        assert.equal(await endOf(child), 0, args.join(" "));
      }
    } finally {
      await server.shutdown();
    }
  },
});

Deno.test("journal --follow: reads the journal of an agent that starts later, and reports its absence once", () =>
  inDirectory(async (dir) => {
    let up = false;
    let refused = 0;
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
      const { pathname, searchParams } = new URL(request.url);
      if (!up) {
        // The first poll and several more find no agent.
        up = ++refused >= 8;
        return new Response("", { status: 503 });
      }
      if (pathname === "/api/v1/status") return Response.json(statusOf());
      const records = (searchParams.get("servers") ?? "server1,server2").split(",").map((name) => recordOf(name, 2));
      return Response.json({ server: "server1", nowMs: Date.now(), records: records.toReversed(), missing: [] });
    });
    try {
      const store = Store.open(dir);
      store.append([recordOf("server1", 1)]);
      store.close();
      const config = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        config,
        `cluster: demo
state: ${JSON.stringify(dir)}
status: 127.0.0.1:${server.addr.port}
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups: { failover1: { resources: { app: { type: script, start: [a], stop: [b] } } } }
`,
      );
      const child = start("journal", "--follow", "--json", "-c", config);
      const errorOutput = new Response(child.stderr).text();
      const seen: string[] = [];
      for await (const part of child.stdout.pipeThrough(new TextDecoderStream())) {
        const records = part.trim().split("\n").map((line) => JSON.parse(line) as HistoryRecord);
        seen.push(...records.map(({ server, number }) => `${server} ${number}`));
        if (records.some(({ number }) => number === 2)) child.kill("SIGKILL");
      }
      await child.status;
      assert.deepEqual(seen, ["server1 1", "server1 2"]);
      assert.equal((await errorOutput).match(/not responding/g)?.length, 1, await errorOutput);
    } finally {
      await server.shutdown();
    }
  }));
