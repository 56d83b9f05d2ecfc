/** The course of `baton drill`, against a scripted fake agent. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type DrillParams, runDrill } from "../../../core/features/drill/run_drill.ts";
import { WaitReporter } from "../../../core/cli/waiting.ts";
import { Probe } from "../../../core/features/drill/probe.ts";
import { info } from "../../../core/cluster/reasons.ts";
import { inDirectory } from "../../kit/directory.ts";
import { statusOf } from "../../unit/cli/healthy_status.ts";
import { RecordedCluster } from "../../unit/history/recorded.ts";
import { untilClosed } from "../../kit/until_closed.ts";
import { until } from "../../kit/wait.ts";

const DRILL_REQUEST: DrillParams = {
  group: "web",
  how: "move",
  consentPower: false,
  maxOutageMs: 300,
  promisedMs: 60_000,
};

const NEVER = new AbortController().signal;

/** A fake agent whose group goes down with the drill, and comes up when it is moved back. */
function agent() {
  const cluster = new RecordedCluster();
  cluster.play("cluster servers=server1,server2 tie-breaker", "group web", "start all", "run 15s");
  const line = { kind: "drill", group: "web", by: "ann", how: "move", carrier: "server1", forMs: null } as const;
  cluster.recorders.get("server1")!.reason(info(line));
  cluster.play("move web server2", "run 3s");
  const requests: string[] = [];
  const seen = { epoch: 1, online: true };
  const client = {
    status: () => {
      const servers = [{ name: "server1", status: seen.online ? "online" : "offline" }];
      return Promise.resolve({ view: { groups: [{ name: "web", epoch: seen.epoch, servers }] } });
    },
    drill: () => {
      seen.online = false;
      return Promise.resolve({ carrier: "server1", to: "server2", isolationMs: null, shortened: false });
    },
    operate: (operation: string, { group, to }: Record<string, unknown>) => {
      requests.push(`${operation} ${group} ${to}`);
      Object.assign(seen, { epoch: 2, online: true });
      return Promise.resolve({});
    },
    history: () => Promise.resolve({ server: "server1", nowMs: Date.now(), records: cluster.records, missing: [] }),
    waiting: new WaitReporter(true),
  } as unknown as Parameters<typeof runDrill>[0];
  return { client, asked: requests, seen, cluster };
}

Deno.test("drill: a group that stays down for too long is moved back, once", async () => {
  const { client, asked } = agent();
  const { movedBack, carrier: activeServer, whyReport, probe } = await runDrill(
    client,
    DRILL_REQUEST,
    undefined,
    NEVER,
  );
  assert.deepEqual([movedBack, activeServer, probe], [true, "server1", null]);
  assert.deepEqual(asked, ["move web server1"]);
  assert.equal(whyReport!.story!.drill!.by, "ann");
});

Deno.test("drill: does not begin while clients are not served, whether the probe is a program or a port", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const port = (listener.addr as Deno.NetAddr).port;
  try {
    for (const text of [`tcp:127.0.0.1:${port}`, "true"]) {
      const probe = new Probe(text);
      assert.equal(await probe.start(), true, text);
      assert.ok(probe.servedSince(0));
      await probe.stop();
    }
  } finally {
    listener.close();
  }
  await untilClosed(port);
  for (const text of [`tcp:127.0.0.1:${port}`, "false"]) {
    const { client, seen } = agent();
    await assert.rejects(
      runDrill(client, DRILL_REQUEST, new Probe(text), NEVER),
      /drill refused: the probe .* is already failing/,
    );
    assert.ok(seen.online);
  }
});

/** A probe that succeeds the first time, and hangs from then on. */
const PROBE = `#!/bin/sh
if mkdir "$1/served"; then exit 0; fi
echo $$ >> "$1/pids"
sleep 60
`;

function runs(pid: number): boolean {
  try {
    // A process that has ended may still be in the list, as a zombie.
    return !/^State:\s*Z/m.test(Deno.readTextFileSync(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}

Deno.test({
  name: "drill: Ctrl-C and a lost terminal kill the probe's programs, and the drill reports what continues",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const asked: string[] = [];
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
      const { pathname } = new URL(request.url);
      asked.push(pathname);
      if (!pathname.endsWith("/drill")) return Response.json(statusOf());
      return Response.json({ carrier: "server1", to: "server2", isolationMs: null, shortened: false });
    });
    await inDirectory(async (dir) => {
      try {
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
        await Deno.writeTextFile(join(dir, "probe.sh"), PROBE, { mode: 0o755 });
        for (const signal of ["SIGINT", "SIGHUP"] as const) {
          const directory = join(dir, signal);
          await Deno.mkdir(directory);
          const main = fileURLToPath(new URL("../../../main.ts", import.meta.url));
          const drill = ["drill", "failover1", "--yes", "--max-outage", "30s", "-c", config];
          const child = new Deno.Command(Deno.execPath(), {
            args: ["run", "-A", "-q", "--no-check", main, ...drill, "--probe", `${join(dir, "probe.sh")} ${directory}`],
            env: { NO_COLOR: "1", BATON_TOKEN: "t" },
            stdin: "null",
            stdout: "null",
            stderr: "piped",
          }).spawn();
          let output = "";
          let pids: number[] = [];
          for await (const part of child.stderr.pipeThrough(new TextDecoderStream())) {
            output += part;
            if (!part.includes("has started")) continue;
            await until("the process IDs are written", async () => {
              const text = await Deno.readTextFile(join(directory, "pids")).catch(() => "");
              pids = text.trim().split("\n").filter((line) => line !== "").map(Number);
              return pids.length > 0;
            });
            child.kill(signal);
          }
          const { code } = await child.status;
          pids = (await Deno.readTextFile(join(directory, "pids"))).trim().split("\n").map(Number);
          const left = pids.filter(runs);
          for (const pid of left) Deno.kill(-pid, "SIGKILL");
          assert.deepEqual([code, left], [1, []], `the exit status, and programs that still run; ${output}`);
          assert.match(
            output,
            /failover1 .*server2; .*30 s .*--max-outage.* cancelled/,
          );
        }
        assert.ok(!asked.some((path) => path.endsWith("/move")));
      } finally {
        await server.shutdown();
      }
    });
  },
});

Deno.test("drill: the result of fencing comes from this drill, not from an earlier one", async () => {
  const drill = info({ kind: "drill", group: "web", by: "ann", how: "power", carrier: "server1", forMs: null });
  const confirmed = info({ kind: "fence-confirmed", peer: "server1", message: "off" });
  const failed = info({ kind: "fence-unconfirmed", peer: "server1", failure: { message: "denied" } });
  const fencingAfter = async (...reasons: typeof drill[]) => {
    const { client, seen, cluster } = agent();
    for (const reason of reasons) cluster.recorders.get("server2")!.reason(reason);
    const begin = client.drill;
    client.drill = (asked) => begin(asked).finally(() => Object.assign(seen, { epoch: 2, online: true }));
    return (await runDrill(client, { ...DRILL_REQUEST, how: "power" }, undefined, NEVER)).fencing;
  };
  assert.deepEqual(await fencingAfter(drill, confirmed, drill, failed), { confirmed: false, message: "denied" });
  assert.deepEqual(await fencingAfter(drill, failed, confirmed), { confirmed: true, message: "off" });
  assert.equal(await fencingAfter(drill, confirmed, drill), undefined);
});
