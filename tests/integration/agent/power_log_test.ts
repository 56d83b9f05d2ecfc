import assert from "node:assert/strict";
import { join } from "node:path";
import { POWER_WINDOW_MS, PowerActions, PowerLog } from "../../../core/agent/power/power_actions.ts";
import { inDirectory } from "../../kit/directory.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";
import { clause } from "../../../core/messages/why.ts";

const asked = (by: string) => ({ kind: "asked-to-leave", by }) as const;

Deno.test("power log: actions of the last hour survive a restart, and expire after the hour", async () => {
  await inDirectory(async (dir) => {
    let nowMs = Date.parse("2026-01-01T00:00:00Z");
    const wall = () => nowMs;
    const log = await PowerLog.open(dir, wall);
    assert.equal(log.count(), 0);
    await log.recordAction("reboot");
    nowMs += POWER_WINDOW_MS / 2;
    await log.recordAction("shutdown");
    const again = await PowerLog.open(dir, wall);
    assert.equal(again.count(), 2);
    nowMs += POWER_WINDOW_MS / 2;
    assert.equal(again.count(), 1);
    nowMs += POWER_WINDOW_MS;
    assert.equal((await PowerLog.open(dir, wall)).count(), 0);
  });
});

Deno.test("power log: a clock that was set back causes no wait of more than an hour", async () => {
  await inDirectory(async (dir) => {
    let nowMs = Date.parse("2030-01-01T00:00:00Z");
    const wall = () => nowMs;
    await (await PowerLog.open(dir, wall)).recordAction("reboot");
    nowMs = Date.parse("2026-01-01T00:00:00Z");
    const log = await PowerLog.open(dir, wall);
    assert.equal(log.count(), 1);
    nowMs += POWER_WINDOW_MS;
    assert.equal(log.count(), 0);
  });
});

Deno.test("power log: a torn file counts as empty, and can be written again", async () => {
  await inDirectory(async (dir) => {
    for (const text of ['[{"time":"2026-', '[{"time":"yesterday","action":"reboot"}]', "7"]) {
      await Deno.writeTextFile(join(dir, "power.json"), text);
      const log = await PowerLog.open(dir);
      assert.equal(log.count(), 0);
      await log.recordAction("reboot");
      assert.equal((await PowerLog.open(dir)).count(), 1);
    }
  });
});

Deno.test("power log: a watcher is notified when actions expire", async () => {
  await inDirectory(async (dir) => {
    let nowMs = Date.parse("2026-01-01T00:00:00Z");
    const log = await PowerLog.open(dir, () => nowMs);
    await log.recordAction("reboot");
    await log.recordAction("reboot");
    nowMs += POWER_WINDOW_MS - 1_000;
    const notified: number[] = [];
    const stop = new AbortController();
    const watching = log.watch((count) => notified.push(count), stop.signal);
    nowMs += 2_000;
    await watching;
    assert.deepEqual(notified, [0]);
    await log.recordAction("reboot");
    const aborted = log.watch((count) => notified.push(count), stop.signal);
    stop.abort();
    await aborted;
    assert.deepEqual(notified, [0]);
  });
});

Deno.test("power action: a counted one is persisted first, an uncounted one is not, and a hanging disk delays nothing", async () => {
  await inDirectory(async (dir) => {
    const log = await PowerLog.open(dir);
    const done: string[] = [];
    const os = {
      power: async (action: string, reason: string, withinMs: number) => {
        const { length } = JSON.parse(await Deno.readTextFile(join(dir, "power.json")).catch(() => "[]"));
        done.push(`${action} ${reason} with ${length} noted`);
        assert.ok(withinMs > 0 && withinMs <= 15_000, `${withinMs} ms`);
      },
    };
    const end = new PowerActions({ os }, log, () => []);
    await end.execute({ do: "power", action: "shutdown", reason: asked("emergency-stop"), counts: false });
    await end.execute({ do: "power", action: "reboot", reason: asked("monitor"), counts: true });
    assert.deepEqual(done, [
      `shutdown ${clause(asked("emergency-stop"))} with 0 noted`,
      `reboot ${clause(asked("monitor"))} with 1 noted`,
    ]);
    const hangingLog = { recordAction: () => new Promise<void>(() => {}) } as unknown as PowerLog;
    const watch = new Stopwatch();
    await new PowerActions({ os }, hangingLog, () => [350]).execute({
      do: "power",
      action: "reboot",
      reason: asked("sick"),
      counts: true,
    });
    assert.ok(watch.ownMs < 500);
    assert.equal(done.at(-1), `reboot ${clause(asked("sick"))} with 1 noted`);
    const order = { do: "power", action: "shutdown", reason: asked("said"), counts: true } as const;
    await assert.rejects(
      new PowerActions({ os, noPower: true }, log, () => []).execute(order),
      /shutdown skipped .*said/,
    );
    assert.equal(done.length, 3, "with --no-power no request ends the machine");
    assert.equal(log.count(), 1);
  });
});
