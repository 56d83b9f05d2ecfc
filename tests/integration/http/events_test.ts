/** Server-sent events over real connections. */
import { Stopwatch } from "../../unit/stopwatch.ts";
import assert from "node:assert/strict";
import { info } from "../../../core/cluster/reasons.ts";
import { Journal } from "../../../core/agent/journal.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { hashesPath, hashOf, newToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { agentOf } from "../../unit/http/endpoint.ts";
import { RawClient } from "./raw_client.ts";

const WAIT = { withinMs: 30_000 };
const EVENTS = "GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\n";

interface Bench {
  url: string;
  /** The state directory. */
  dir: string;
  journal: Journal;
  /** Returns a subscriber that has received the response headers. */
  subscribe(more?: string): Promise<RawClient>;
}

function onServer(work: (bench: Bench) => Promise<void>, connections = 1_200): Promise<void> {
  return inDirectory(async (dir) => {
    const journal = new Journal(dir, "server1", () => {});
    const agent = agentOf({ journal, view: () => viewOf() });
    const limits = { connections, sendMs: 1_000, perSecond: 5_000, atOnce: 5_000 };
    const at = { host: "127.0.0.1", port: 0 };
    const { url, close } = await serveStatus({
      features: FEATURES,
      at,
      agent,
      token: "t",
      stateDir: dir,
      version: "1",
      names: [],
      limits,
    });
    const clients: RawClient[] = [];
    const subscribe = async (more = "") => {
      const client = await RawClient.open(url);
      clients.push(client);
      await client.send(`${EVENTS}${more}\r\n`);
      await until("the head comes", () => client.text.includes("retry: "), WAIT);
      return client;
    };
    try {
      await work({ url, dir, journal, subscribe });
    } finally {
      const startedMs = performance.now();
      await close();
      assert.ok(performance.now() - startedMs < 5_000, "clients of events do not keep it from closing");
      await Promise.all(clients.map(({ closed }) => closed));
      await journal.flush();
    }
  });
}

const writeLine = (journal: Journal, message: string) => journal.record([info({ kind: "access-unusable", message })]);

Deno.test("events: lines arrive as they are written, beyond the response timeout, and can be resumed", () =>
  onServer(async ({ journal, subscribe }) => {
    const client = await subscribe();
    assert.match(client.text, /^HTTP\/1\.1 200 OK\r\n(.+\r\n)*content-type: text\/event-stream\r\n/);
    writeLine(journal, "first");
    await until("the first line comes", () => client.text.includes("first"), WAIT);
    await sleep(1_500);
    writeLine(journal, "second");
    await until("the second line comes", () => client.text.includes("second"), WAIT);
    const [, id] = /^id: (.*)$/m.exec(client.text)!;
    const again = await subscribe(`Last-Event-ID: ${id}\r\n`);
    await until("what was missed comes", () => again.text.includes("second"), WAIT);
    assert.doesNotMatch(again.text, /first|gap/);
  }));

Deno.test("events: a revoked token gets no more events; a client that is still authorized reconnects and misses nothing", () =>
  onServer(async ({ url, dir, journal, subscribe }) => {
    const Authorization = `Bearer ${newToken("view")}`;
    const statusOf = async () => {
      const response = await fetch(`${url}/api/v1/status`, { headers: { Authorization } });
      await response.body?.cancel();
      return response.status;
    };
    await Deno.writeTextFile(hashesPath(dir), JSON.stringify({ view: hashOf(Authorization.slice(7)) }));
    await until("the token works", async () => await statusOf() === 200, WAIT);
    const removed = await subscribe(`Authorization: ${Authorization}\r\n`);
    const other = await subscribe();
    writeLine(journal, "first");
    await until("both have the first line", () => [removed, other].every(({ text }) => text.includes("first")), WAIT);
    await Deno.writeTextFile(hashesPath(dir), "{}");
    await until("both streams end", () => removed.over && other.over, WAIT);
    assert.equal(await statusOf(), 401);
    writeLine(journal, "second");
    const [, id] = /^id: (.*)$/m.exec(other.text)!;
    const again = await subscribe(`Last-Event-ID: ${id}\r\n`);
    await until("what was missed comes", () => again.text.includes("second"), WAIT);
    assert.doesNotMatch(removed.text, /second/);
  }));

Deno.test("events: a waiting client is evicted when all connection slots are taken", () =>
  onServer(async ({ url, subscribe }) => {
    const oldest = await subscribe();
    for (let count = 0; count < 3; count++) await subscribe();
    assert.equal(oldest.over, false);
    const response = await fetch(`${url}/healthz`);
    assert.equal(response.status, 200);
    await response.body?.cancel();
    await oldest.closed;
  }, 4));

Deno.test("events: a thousand clients get fifty lines at once without starving other work", () =>
  onServer(async ({ journal, subscribe }) => {
    const clients: RawClient[] = [];
    while (clients.length < 1_000) {
      clients.push(...await Promise.all(Array.from({ length: 100 }, () => subscribe())));
    }
    let [longestMs, turn] = [0, new Stopwatch()];
    const turns = setInterval(() => {
      longestMs = Math.max(longestMs, turn.ownMs);
      turn = new Stopwatch();
    }, 5);
    const startedMs = performance.now();
    for (let count = 1; count <= 50; count++) writeLine(journal, `line ${count}.`);
    await until("all have them", () => clients.every(({ text }) => text.includes("line 50.")), WAIT);
    clearInterval(turns);
    const tookMs = Math.round(performance.now() - startedMs);
    console.log(
      `figure: 1000 clients had 50 events after ${tookMs} ms; the longest standstill was ${Math.round(longestMs)} ms`,
    );
    assert.ok(longestMs < 1_000, `${longestMs} ms without a turn`);
  }));
