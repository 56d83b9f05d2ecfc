import type { Why } from "../../../core/cluster/reasons/why.ts";
import assert from "node:assert/strict";
import type { FenceTarget } from "../../../core/agent/power/fence_runner.ts";
import { runFlag } from "../../../core/app/flags.ts";
import { commandOf } from "../../../core/cli/operations/command.ts";
import type { Status } from "../../../core/cli/agent_client.ts";
import { UsageError, WorkError } from "../../../core/cli/command.ts";
import { renderDetails } from "../../../core/cli/status/details.ts";
import { styleFor } from "../../../core/base/style.ts";
import type { View } from "../../../core/cluster/view.ts";
import { endpointOf, operationsOf } from "../../unit/http/endpoint.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const target = (name: string, ready: FenceTarget["ready"], message: string, stopping = false): FenceTarget => ({
  target: name,
  ready,
  code: null,
  symptom: null,
  message,
  checkedAt: null,
  stopping,
});

function statusOf(fence: Status["fence"], engine: View["fence"]): Status {
  return {
    version: "1.2.3",
    cluster: "c",
    server: "server1",
    configDigest: "0".repeat(64),
    startedAt: "2026-01-01T00:00:00.000Z",
    view: {
      me: "server1",
      leaving: false,
      votes: { held: ["server1"], total: 3, majority: 2, visible: [], quorum: true },
      tieBreaker: null,
      witness: null,
      disk: { lastMs: 3, waitingMs: null, slow: null },
      fence: engine,
      servers: [],
      groups: [],
      monitors: [],
    } as View,
    tieBreakers: [],
    fence,
    paths: [],
    checks: {},
    reasons: [],
  } as unknown as Status;
}

Deno.test("status: the fence shows which servers it could stop, is stopping, and has stopped", () => {
  const targets = [
    target("server2", "normal", "i-2 is running and may be stopped"),
    target("server3", "error", "not allowed; allow it"),
    target("server4", "normal", "i-4 is running and may be stopped", true),
    target("server5", "normal", "i-5 is running and may be stopped"),
    target("server6", null, "not looked at yet"),
  ];
  const engine = {
    required: false,
    targets: [{ server: "server5", stopped: true, said: "i-5 is stopped", message: "i-5 is stopped" }],
  };
  const lines = renderDetails(statusOf({ type: "aws-stop", wait: "auto", targets }, engine), styleFor(false));
  const from = lines.findIndex((line) => line.startsWith("Fencing with aws-stop:"));
  assert.ok(from > 0, lines.join("\n"));
  assert.deepEqual(lines.slice(from + 1, from + 6), [
    "  normal   server2          i-2 is running and may be stopped",
    "  error    server3          not allowed; allow it",
    "  stopping server4          i-4 is running and may be stopped",
    "  off      server5          i-5 is stopped",
    "  unknown  server6          not looked at yet",
  ]);
});

Deno.test("status: shows when a failover waits for fencing, and nothing if no fence is configured", async (t) => {
  const fence = (wait: "auto" | "always") => ({ type: "script", wait, targets: [] });
  const heading = (wait: "auto" | "always", required: boolean) =>
    renderDetails(statusOf(fence(wait), { required, targets: [] }), styleFor(false)).find((line) =>
      line.startsWith("Fencing")
    );
  await wording(t, [
    `auto, required: ${heading("auto", true)}`,
    `always: ${heading("always", false)}`,
    `auto: ${heading("auto", false)}`,
  ]);
  assert.doesNotMatch(renderDetails(statusOf(null, null), styleFor(false)).join("\n"), /Fencing/);
});

/** An agent's endpoint with its token and a cluster.yaml that names them. */
function withAgent(answer: Why | undefined, work: (config: string, requests: unknown[]) => Promise<void>) {
  return inDirectory(async (directory) => {
    const requests: unknown[] = [];
    const token = await writeToken(directory);
    const operations = operationsOf((request) => {
      requests.push(request);
      return answer;
    });
    const endpoint = endpointOf({ view: () => statusOf(null, null), operations }, token);
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, endpoint);
    try {
      const config = `${directory}/cluster.yaml`;
      await Deno.writeTextFile(
        config,
        `cluster: c
state: ${JSON.stringify(directory)}
status: 127.0.0.1:${server.addr.port}
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups: { g: { resources: { app: { type: script, start: [a], stop: [b] } } } }
`,
      );
      await work(config, requests);
    } finally {
      await server.shutdown();
    }
  });
}

Deno.test("confirm-stopped: without --yes it explains the consequences, and sends no request", () =>
  withAgent(undefined, async (config, requests) => {
    await assert.rejects(
      commandOf("confirm-stopped", runFlag).run(["server2", "-c", config]),
      (error) =>
        error instanceof UsageError && /if server2 is still running.*two servers at once.*--yes/s.test(error.message),
    );
    await assert.rejects(commandOf("confirm-stopped", runFlag).run(["--yes", "-c", config]), /needs SERVER/);
    assert.deepEqual(requests, []);
  }));

Deno.test("confirm-stopped: with --yes it reaches the agent, and a refusal is printed", async () => {
  await withAgent(undefined, async (config, requests) => {
    assert.equal(await commandOf("confirm-stopped", runFlag).run(["server2", "--yes", "-c", config]), 0);
    const [{ op, server, by }] = requests as [{ op: string; server: string; by: string }];
    assert.deepEqual([op, server], ["confirm-stopped", "server2"]);
    assert.ok(by.length > 0);
  });
  await withAgent({ kind: "not-off", server: "server2", heardAgoMs: 12 }, async (config) => {
    await assert.rejects(
      commandOf("confirm-stopped", runFlag).run(["server2", "--yes", "-c", config]),
      (error) => error instanceof WorkError && /last heartbeat arrived 12 ms ago/.test(error.message),
    );
  });
});
