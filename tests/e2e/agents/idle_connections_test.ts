/**
 * How much memory a flood of connections takes. Files that run side by side share their memory, so this one runs alone.
 */
import assert from "node:assert/strict";
import { onServer } from "../../integration/http/bench.ts";
import type { RawClient } from "../../integration/http/raw_client.ts";
import { until } from "../../kit/wait.ts";

const WAIT = { withinMs: 120_000 };
Deno.test("thousands of idle and half-open connections block no client, are closed, and leak no memory", () =>
  onServer(async ({ client, ask }) => {
    const flood = async (count: number) => {
      const crowd: RawClient[] = [];
      for (let round = 0; round < count / 250; round++) {
        const wave = await Promise.all(Array.from({ length: 250 }, client));
        crowd.push(...wave);
        await Promise.all(
          wave.map((one, index) => index % 2 === 0 || one.send("GET /api/v1/status HTTP/1.1\r\nHost: loc")),
        );
        assert.equal((await ask("GET /healthz HTTP/1.1\r\nHost: localhost")).status, 200);
      }
      await until("the oldest make room at once", () => crowd.filter(({ over }) => !over).length <= 64, WAIT);
      assert.equal((await ask("GET /healthz HTTP/1.1\r\nHost: localhost")).status, 200);
      return crowd;
    };
    await flood(500);
    const before = Deno.memoryUsage().rss;
    const crowd = await flood(3_000);
    const grown = (Deno.memoryUsage().rss - before) / 1024 ** 2;
    assert.ok(grown < 60, `${grown} MiB, clients included`);
    await until("the rest has no more time", () => crowd.every(({ over }) => over), WAIT);
  }, { limits: { connections: 64, headMs: 1_000 } }));
