/** How commands query an agent's history. */
import assert from "node:assert/strict";
import { AgentHistory } from "../../../core/features/history/agent_history.ts";
import { history as route } from "../../../core/features/history/history_route.ts";
import { Store } from "../../../core/features/history/store.ts";
import type { AgentClient } from "../../../core/cli/agent_client.ts";
import { ALL_RECORDS, fetchHistory } from "../../../core/features/history/client.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { inDirectory } from "../../kit/directory.ts";
import { healthy } from "../../unit/problems/healthy.ts";

/** Runs `work` with a client of an agent that has written `records` before. */
function withHistory(records: readonly HistoryRecord[], work: (client: AgentClient) => Promise<void>) {
  return inDirectory(async (stateDir) => {
    const store = Store.open(stateDir);
    store.append(records);
    store.close();
    const history = new AgentHistory({
      stateDir,
      server: "server1",
      incarnation: "now",
      nowMs: () => performance.now(),
      wallMs: () => Date.now(),
      intervalMs: 100,
      heartbeat: () => null,
      others: ["server2"],
      sendsClients: () => false,
      record: () => {},
      view: () => healthy().view,
    });
    try {
      const get = (path: string) => {
        const query = Object.fromEntries(new URL(path, "http://agent").searchParams);
        return route.handle({ agent: { history }, query } as never).then(({ body }) => body);
      };
      await work({ get } as unknown as AgentClient);
    } finally {
      await history.close();
    }
  });
}

Deno.test("history: a server that does not exist is missing, and those that exist are named", async () => {
  await withHistory([], async (client) => {
    const { missing, records } = await fetchHistory(client, { limit: 10, servers: ["sevrer2"] });
    assert.deepEqual(records, []);
    assert.deepEqual(missing.map(({ server }) => server), ["sevrer2"]);
    assert.match(missing[0]!.why, /server1, server2$/);
  });
});

Deno.test("history: a server returns one page at a time, and is queried until the requested time is reached", async () => {
  const beginMs = Date.now() - 10_000_000;
  const records = Array.from({ length: 5_000 }, (_, index): HistoryRecord => ({
    server: "server1",
    incarnation: "before",
    number: index + 1,
    atMs: 1_000 * index,
    wallMs: beginMs + 1_000 * index,
    event: { type: "connection-closed", peer: "server2" },
  }));
  await withHistory(records, async (client) => {
    const numbersSince = async (fromMs: number, limit: number) => {
      const joined = await fetchHistory(client, { limit, fromMs, servers: ["server1"] });
      return joined.records.filter(({ event }) => event.type !== "alive").map(({ number }) => number)
        .sort((a, b) => a - b);
    };
    const all = records.map(({ number }) => number);
    assert.deepEqual(await numbersSince(0, ALL_RECORDS), all);
    assert.deepEqual(await numbersSince(beginMs + 500_000, ALL_RECORDS), all.slice(500));
    assert.deepEqual(await numbersSince(0, 100), all.slice(-100));
  });
});
