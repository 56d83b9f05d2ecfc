/** Operator commands against a fake agent endpoint. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { writeToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep } from "../../kit/wait.ts";
import { baton } from "./accepting_agent.ts";

const server = (name: string, more = {}) => ({ name, status: "offline", ready: true, why: null, errors: 0, ...more });

/** The status on server1 while alice moves a group to server2. `more` overrides fields. */
const statusOf = (more = {}) => ({
  view: {
    groups: [{
      name: "web",
      epoch: 4,
      carrier: "server1",
      known: true,
      lastKnown: null,
      waiting: null,
      why: "it is so",
      voteRecord: { epoch: 4, holder: "server1", won: true, released: false },
      intent: { version: 3, run: true, to: "server2", by: "alice" },
      servers: [server("server1", { status: "online" }), server("server2")],
      ...more,
    }],
  },
});

/**
 * Runs a test with a fake agent that returns `answer(n)` for the n-th poll. On null it closes the connection and exits.
 */
function onAgent(
  answer: (poll: number) => unknown,
  work: (file: string) => Promise<void>,
  lastJournalLine = "",
): Promise<void> {
  return inDirectory(async (dir) => {
    const journal = (text: string) => {
      const line = { time: new Date().toISOString(), server: "server1", code: "left", level: "error", text };
      return Deno.writeTextFile(join(dir, "state", "journal.jsonl"), `${JSON.stringify(line)}\n`, { append: true });
    };
    let polls = 0;
    const agent = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
      if (request.method === "POST") return Response.json({ accepted: true });
      const seen = answer(polls++);
      if (seen !== null) return Response.json(seen);
      await journal(lastJournalLine);
      // A truncated response, as from a process that exits.
      const body = new ReadableStream({
        start(controller) {
          controller.enqueue(new TextEncoder().encode("{"));
          controller.close();
        },
      });
      return new Response(body, { headers: { "Content-Length": "100" } });
    });
    try {
      const file = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        file,
        `cluster: c
state: state
status: 127.0.0.1:${agent.addr.port}
servers: { server1: { interconnect: "127.0.0.1:7710" }, server2: { interconnect: "127.0.0.1:7711" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
      );
      await Deno.mkdir(join(dir, "state"));
      await writeToken(join(dir, "state"));
      await journal("An old line.");
      await sleep(20);
      await work(file);
    } finally {
      await agent.shutdown();
    }
  });
}

Deno.test("operations: the wait ends if the target server dies during a move", () => {
  const dead = server("server2", {
    status: "unknown",
    ready: false,
    why: { kind: "silent", forMs: 900, text: "has been silent for 900 ms" },
  });
  const going = statusOf({ servers: [server("server1", { status: "offline-pending" }), server("server2")] });
  const after = statusOf({ servers: [server("server1", { status: "online" }), dead] });
  return onAgent((poll) => poll < 2 ? going : after, async (file) => {
    const startedMs = performance.now();
    const { status, err } = await baton(["move", "web", "server2", "-c", file, "--wait", "50"]);
    assert.ok(performance.now() - startedMs < 30_000);
    assert.equal(status, 1);
    assert.match(err, /web can't move to server2, which has been silent for 900 ms; web is on server1 \(explain 313\)/);
  });
});

Deno.test("operations: the wait ends if the request is superseded, but not on a transient obstacle", () => {
  const flap = statusOf({
    servers: [server("server1", { status: "online" }), server("server2", { ready: false, why: "x" })],
  });
  const replaced = statusOf({ intent: { version: 4, run: false, by: "bob" } });
  return onAgent((poll) => poll < 2 ? flap : poll < 4 ? statusOf() : replaced, async (file) => {
    const { status, err } = await baton(["move", "web", "server2", "-c", file, "--wait", "50"]);
    assert.equal(status, 1);
    assert.match(err, /error: bob has stopped web in the meantime \(explain 313\)/);
  });
});

Deno.test("status: if no agent responds, the local agent's last journal lines show why", () =>
  onAgent(() => null, async (file) => {
    const nobody = (await Deno.readTextFile(file)).replace(/status: .*/, "status: 127.0.0.1:9");
    await Deno.writeTextFile(file, nobody);
    const { status, out, err } = await baton(["status", "-c", file]);
    assert.deepEqual([status, out], [1, ""]);
    assert.match(
      err,
      /^.*journal.*:\n {2}\S+ An old line\.\nerror: no agent responds /,
    );
    assert.match(err, /baton status on another/);
    const { out: json } = await baton(["status", "-c", file, "--json"]);
    assert.match(JSON.parse(json).error, /^no agent responds /);
  }));

Deno.test("operations: if a request makes the agent exit, its last journal lines are shown", () =>
  onAgent(
    (poll) => poll < 1 ? statusOf() : null,
    async (file) => {
      const { status, err } = await baton(["move", "web", "server2", "-c", file, "--wait", "50"]);
      assert.equal(status, 1);
      assert.match(
        err,
        /journal.*:\n {2}\S+ The final action of vip1 ends this agent\.\n/,
      );
      assert.match(
        err,
        /exited after .* \(explain 312\)$/,
      );
      assert.ok(!err.includes("An old line"));
    },
    "The final action of vip1 ends this agent.",
  ));
