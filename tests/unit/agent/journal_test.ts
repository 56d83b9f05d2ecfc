import assert from "node:assert/strict";
import { messageOf } from "../../../core/messages/journal.ts";
import { join } from "node:path";
import { Journal, type JournalLine } from "../../../core/agent/journal.ts";
import { info } from "../../../core/cluster/reasons.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep } from "../../kit/wait.ts";

async function linesOf(path: string): Promise<Record<string, unknown>[]> {
  const text = await Deno.readTextFile(path);
  assert.ok(text.endsWith("\n"));
  return text.trimEnd().split("\n").map((line) => JSON.parse(line));
}

const textOf = (at: number) => messageOf(reasons(at, at + 1)[0]!);
const reasons = (from: number, to: number) =>
  Array.from(
    { length: to - from },
    (_, index) => info({ kind: "online-without", group: "g", without: [`r${from + index}`] }),
  );

Deno.test("lines reach the file, the memory and the listener in the order in which they were recorded", () =>
  inDirectory(async (dir) => {
    const received: JournalLine[] = [];
    const journal = new Journal(dir, "server1", (line) => received.push(line));
    for (let at = 0; at < 50; at += 5) {
      journal.record(reasons(at, at + 5));
      if (at % 10 === 0) await sleep(1);
    }
    await journal.flush();
    const wanted = reasons(0, 50).map(messageOf);
    const lines = await linesOf(join(dir, "journal.jsonl"));
    assert.deepEqual(lines.map(({ text }) => text), wanted);
    assert.deepEqual(received.map(({ text }) => text), wanted);
    assert.deepEqual(journal.recent(3).map(({ text }) => text), [47, 48, 49].map(textOf));
    assert.equal(lines[0]!.server, "server1");
    assert.equal(lines[0]!.group, "g");
    assert.ok(!Number.isNaN(Date.parse(lines[0]!.time as string)));
    if (Deno.build.os !== "windows") assert.equal((await Deno.stat(join(dir, "journal.jsonl"))).mode! & 0o777, 0o600);
  }));

Deno.test("a line that is recorded just as a write finishes is written too", () =>
  inDirectory(async (dir) => {
    const journal = new Journal(dir, "server1", () => {});
    const { writeFile } = Deno;
    let turns = -1;
    try {
      Deno.writeFile = async (...args: Parameters<typeof writeFile>) => {
        await writeFile(...args);
        if (turns < 0) return;
        // Wait a few microtasks after the disk has answered, so that some line hits the very end of the write.
        const count = turns;
        turns = -1;
        void (async () => {
          for (let turn = 0; turn < count; turn++) await null;
          journal.record(reasons(1, 2));
        })();
      };
      for (let at = 0; at < 12; at++) {
        turns = at;
        journal.record(reasons(0, 1));
        await journal.flush();
        await sleep(0);
        await journal.flush();
        assert.equal((await linesOf(join(dir, "journal.jsonl"))).length, 2 * at + 2, `after ${at} microtasks`);
      }
    } finally {
      Deno.writeFile = writeFile;
    }
  }));

Deno.test("the journal is rotated at its size limit, and only one older file is kept", () =>
  inDirectory(async (dir) => {
    const journal = new Journal(dir, "server1", () => {}, 1_000);
    for (let at = 0; at < 90; at++) {
      journal.record(reasons(at, at + 1));
      await journal.flush();
    }
    const names = [...Deno.readDirSync(dir)].map(({ name }) => name).sort();
    assert.deepEqual(names, ["journal.1.jsonl", "journal.jsonl"]);
    const kept: unknown[] = [];
    for (const name of names) {
      assert.ok((await Deno.stat(join(dir, name))).size <= 1_000, name);
      kept.push(...(await linesOf(join(dir, name))).map(({ text }) => text));
    }
    // The kept lines have no gap, up to the latest one.
    assert.deepEqual(kept, reasons(90 - kept.length, 90).map(messageOf));
  }));

Deno.test("a line larger than the size limit does not rotate an empty journal", () =>
  inDirectory(async (dir) => {
    const [first, before] = [join(dir, "journal.jsonl"), join(dir, "journal.1.jsonl")];
    await Deno.writeTextFile(before, "before\n");
    const journal = new Journal(dir, "server1", () => {}, 10);
    journal.record(reasons(0, 1));
    await journal.flush();
    assert.equal(await Deno.readTextFile(before), "before\n");
    assert.equal((await linesOf(first)).length, 1);
  }));

Deno.test("the size of an existing journal counts towards the limit", () =>
  inDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "journal.jsonl"), "x".repeat(999) + "\n");
    const journal = new Journal(dir, "server1", () => {}, 1_000);
    journal.record(reasons(0, 1));
    await journal.flush();
    assert.equal((await Deno.stat(join(dir, "journal.1.jsonl"))).size, 1_000);
    assert.equal((await linesOf(join(dir, "journal.jsonl"))).length, 1);
  }));

Deno.test("a failing disk only loses lines, and they are counted", () =>
  inDirectory(async (dir) => {
    const directory = join(dir, "gone");
    const journal = new Journal(directory, "server1", () => {});
    for (let at = 0; at < 6; at += 2) {
      journal.record(reasons(at, at + 2));
      await journal.flush();
    }
    assert.equal(journal.recent().length, 6);
    await Deno.mkdir(directory);
    journal.record(reasons(6, 7));
    await journal.flush();
    const [lost, line] = await linesOf(join(directory, "journal.jsonl"));
    assert.equal(lost!.lost, 6);
    assert.equal(line!.text, textOf(6));
    await Deno.remove(directory, { recursive: true });
    journal.record(reasons(7, 8));
    await journal.flush();
  }));

Deno.test("a listener that throws does not prevent recording", () =>
  inDirectory(async (dir) => {
    const journal = new Journal(dir, "server1", () => {
      throw new Error("broken pipe");
    });
    journal.record(reasons(0, 3));
    await journal.flush();
    assert.equal((await linesOf(join(dir, "journal.jsonl"))).length, 3);
  }));

Deno.test("the memory keeps the latest lines only", () =>
  inDirectory(async (dir) => {
    const journal = new Journal(dir, "server1", () => {});
    journal.record(reasons(0, 500));
    assert.equal(journal.recent().length, 200);
    assert.equal(journal.recent().at(-1)!.text, textOf(499));
    await journal.flush();
    assert.equal((await linesOf(join(dir, "journal.jsonl"))).length, 500);
  }));

Deno.test("a failing history keeps no line out of the journal, and is reported once", () =>
  inDirectory(async (dir) => {
    const reported: string[] = [];
    const listener = (raised: ErrorEvent) => {
      raised.preventDefault();
      reported.push(raised.message);
    };
    globalThis.addEventListener("error", listener);
    try {
      const journal = new Journal(dir, "server1", () => {});
      journal.follow(() => {
        throw new Error("no such record");
      });
      journal.record(reasons(0, 3));
      await journal.flush();
      assert.equal((await linesOf(join(dir, "journal.jsonl"))).length, 3);
      assert.equal(reported.length, 1);
      assert.match(reported[0]!, /"the history".*: no such record/);
    } finally {
      globalThis.removeEventListener("error", listener);
    }
  }));

Deno.test("an empty journal does not replace the older file, however much comes at once", () =>
  inDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "journal.jsonl"), "");
    await Deno.writeTextFile(join(dir, "journal.1.jsonl"), "older");
    const journal = new Journal(dir, "server1", () => {}, 10);
    journal.record(reasons(0, 1));
    await journal.flush();
    assert.equal(await Deno.readTextFile(join(dir, "journal.1.jsonl")), "older");
  }));
