/** The history file has its own thread, so the agent never waits for the disk. Disk problems are reported. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { HISTORY_FILE, Store } from "../../../core/features/history/store.ts";
import { info } from "../../../core/cluster/reasons.ts";
import type { HistoryRecord } from "../../../core/features/history/outage/record.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";
import { line, withFile } from "./history_file.ts";
import { masked, rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function numbers(dir: string): number[] {
  const store = Store.read(dir);
  try {
    return store.select({ limit: 100_000 }).map(({ number }) => number);
  } finally {
    store.close();
  }
}

const { signal } = new AbortController();

Deno.test("history file: records are persisted when the agent stops, and can be read before that", () =>
  inDirectory(async (dir) => {
    await withFile(dir, {}, async ({ file, problems }) => {
      for (let number = 1; number <= 1_200; number++) file.add(line(number));
      await until("it is written", async () => (await file.select({ limit: 2_000 }, signal)).length === 1_200);
      for (let number = 1_201; number <= 1_210; number++) file.add(line(number));
      assert.deepEqual(problems, []);
    });
    assert.equal(numbers(dir).length, 1_210);
  }));

Deno.test("history file: the thread finds a group's changes in its own records and in those of other servers", () =>
  inDirectory((dir) =>
    withFile(dir, {}, async ({ file }) => {
      const online = info({ kind: "online", group: "web", epoch: 3, tookMs: 5 });
      file.add({ ...line(1), event: { type: "reason", reason: online } });
      const request = { group: "web", reference: "server1", query: { limit: 10 } };
      await until(
        "it is there",
        async () => (await file.changes({ ...request, others: [] }, signal)).length === 1,
      );
      const later: HistoryRecord = {
        ...line(2),
        atMs: 9_000,
        event: { type: "reason", reason: { ...online, epoch: 4 } },
      };
      const changes = await file.changes(
        { ...request, others: [{ ...later, server: "server2", incarnation: "two" }] },
        signal,
      );
      assert.deepEqual(changes.map(({ to }) => to?.server), ["server1", "server2"]);
    })
  ));

Deno.test("history file: the thread builds an outage report from records, even without its file", () =>
  inDirectory((dir) =>
    withFile(dir, {}, async ({ file }) => {
      const online = info({ kind: "online", group: "web", epoch: 3, tookMs: 5 });
      const records: HistoryRecord[] = [{ ...line(1), event: { type: "reason", reason: online } }];
      const request = { records, reference: "server1", wanted: { group: "web", nowMs: 1_000 } };
      const { story, reference } = await file.findOutageReport(request, signal);
      assert.deepEqual([story?.to, reference], [{ server: "server1", epoch: 3 }, "server1"]);
      file.end();
      await assert.rejects(file.findOutageReport(request, signal), /the history is closed/);
    })
  ));

Deno.test("history file: a damaged file is set aside, and nothing new is lost", () =>
  inDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, HISTORY_FILE), "garbage ".repeat(1_000));
    await withFile(dir, {}, async ({ file, aside }) => {
      file.add(line(1));
      await until("it is reported", () => aside.length === 1);
      assert.match(await Deno.readTextFile(aside[0]!), /^garbage/);
    });
    assert.deepEqual(numbers(dir), [1]);
  }));

Deno.test("history file: a file of another version is left alone, and records are queued until it is gone", (t) =>
  inDirectory(async (dir) => {
    const path = join(dir, HISTORY_FILE);
    Store.open(dir).close();
    const ours = await Deno.readFile(path);
    const theirs = ours.slice();
    theirs[63] = 99;
    await Deno.writeFile(path, theirs);
    await withFile(dir, {}, async ({ file, problems, aside }) => {
      file.add(line(1));
      await until("it is reported", () => problems.length === 1);
      assert.deepEqual([problems, aside], [["other-version"], []]);
      await wording(t, masked(await rejectionOf(file.select({ limit: 1 }, signal))));
      assert.deepEqual(await Deno.readFile(path), theirs);
      await Deno.writeFile(path, ours);
      await until("it is over", () => problems.length === 2);
      assert.equal(problems[1], null);
    });
    assert.deepEqual(numbers(dir), [1]);
  }));

Deno.test("history file: records are queued while it can't be written, and dropped ones are counted", () =>
  inDirectory(async (dir) => {
    // Put a directory in its place.
    await Deno.mkdir(join(dir, HISTORY_FILE));
    await withFile(dir, {}, async ({ file, problems }) => {
      for (let number = 1; number <= 6_000; number++) file.add(line(number));
      await until("it is reported", () => problems.length === 1);
      assert.deepEqual(problems, ["failed"]);
      assert.equal(file.problem?.kind, "failed");
      await Deno.remove(join(dir, HISTORY_FILE));
      await until("it is over", () => problems.length === 2);
      assert.equal(problems[1], null);
      const records = await file.select({ limit: 10_000 }, signal);
      assert.deepEqual(records.flatMap(({ event }) => event.type === "lost" ? [event.count] : []), [1_000]);
      // Closing allows only half a second for queued records.
      await until("none waits", async () => (await file.select({ limit: 1 }, signal)).length === 1);
    });
    assert.equal(numbers(dir).length, 5_001);
  }));

Deno.test("history file: without a thread, records are queued, and the agent still runs and stops", () =>
  inDirectory(async (dir) => {
    const { Worker } = globalThis;
    // Simulates a process limit, because a real one does not apply to root.
    globalThis.Worker = class {
      constructor() {
        throw new Error("Resource temporarily unavailable (os error 11)");
      }
    } as unknown as typeof Worker;
    try {
      await withFile(dir, {}, async ({ file, problems }) => {
        file.add(line(1));
        await until("it is reported", () => problems.length === 1);
        assert.match(file.problem!.message, /Resource temporarily unavailable/);
        await assert.rejects(file.select({ limit: 10 }, signal), /Resource temporarily unavailable/);
        globalThis.Worker = Worker;
        await until("it is over", () => problems.length === 2);
        assert.deepEqual(problems, ["no-thread", null]);
      });
    } finally {
      globalThis.Worker = Worker;
    }
    assert.deepEqual(numbers(dir), [1]);
  }));

Deno.test("history file: a thread that fails is replaced, and no record is lost", () =>
  inDirectory(async (dir) => {
    const { Worker } = globalThis;
    globalThis.Worker = class extends Worker {
      constructor(_url: string | URL, options?: WorkerOptions) {
        super(`data:text/javascript,throw new Error("its code is broken")`, options);
      }
    };
    try {
      await withFile(dir, {}, async ({ file, problems }) => {
        file.add(line(1));
        await until("it is reported", () => problems.length === 1);
        await assert.rejects(file.select({ limit: 10 }, AbortSignal.timeout(20_000)), /its code is broken/);
        file.add(line(2));
        globalThis.Worker = Worker;
        await until("it is over", () => problems.length === 2);
        assert.deepEqual(problems, ["no-thread", null]);
      });
    } finally {
      globalThis.Worker = Worker;
    }
    assert.deepEqual(numbers(dir), [1, 2]);
  }));

Deno.test("history file: a full disk is reported, and the agent keeps running", () =>
  inDirectory(async (dir) => {
    const limits = { maxBytes: 1e9, maxAgeMs: 1e12, fullBytes: 60_000 };
    await withFile(dir, { limits }, async ({ file, problems }) => {
      for (let number = 1; number <= 5_000; number++) file.add(line(number));
      await until("it is reported", () => problems.length > 0);
      assert.equal(problems[0], "full");
    });
  }));

Deno.test("history file: kill -9 during writing leaves an intact file without gaps", () =>
  inDirectory(async (dir) => {
    const program = `
      import { Store } from ${JSON.stringify(new URL("../../../core/features/history/store.ts", import.meta.url).href)};
      const store = Store.open(${JSON.stringify(dir)});
      for (let number = 1;; number += 10) {
        store.append(Array.from({ length: 10 }, (_, index) => ({
          server: "server1", incarnation: "one", number: number + index, atMs: 0, wallMs: Date.now(),
          event: { type: "connection-closed", peer: "server2" },
        })));
        if (number > 2_000) console.log("many");
      }`;
    const writer = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--no-check", "-q", "--ext=ts", "-"],
      stdin: "piped",
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    const input = writer.stdin.getWriter();
    await input.write(new TextEncoder().encode(program));
    await input.close();
    const output = writer.stdout.getReader();
    await output.read();
    writer.kill("SIGKILL");
    await writer.status;
    await output.cancel();
    const kept = numbers(dir);
    assert.ok(kept.length > 2_000 && kept.length % 10 === 0, `${kept.length}`);
    assert.deepEqual(kept, kept.map((_, index) => index + 1));
    await withFile(dir, {}, async ({ file, aside }) => {
      file.add({ ...line(1), incarnation: "two" });
      await until("it goes on", async () => (await file.select({ limit: 1 }, signal))[0]?.incarnation === "two");
      assert.deepEqual(aside, []);
    });
  }));

Deno.test("history file: records of the first seconds can be read both before and after they are written", () =>
  inDirectory(async (dir) => {
    await withFile(dir, { firstMs: 200 }, async ({ file }) => {
      const read = async () => (await file.select({ limit: 10 }, signal)).map(({ number }) => number);
      file.add(line(1));
      file.add(line(2));
      assert.deepEqual(await read(), [1, 2]);
      await sleep(400);
      file.add(line(3));
      assert.deepEqual(await read(), [1, 2, 3]);
    });
  }));
