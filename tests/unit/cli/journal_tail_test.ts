import assert from "node:assert/strict";
import { join } from "node:path";
import { journalTail } from "../../../core/cli/journal_tail.ts";
import { inDirectory } from "../../kit/directory.ts";

const line = (text: string) => ({
  time: "2026-01-01T00:00:00.000Z",
  server: "server1",
  code: "online",
  level: "info",
  text,
});

Deno.test("the tail of the journal is read, without truncated or malformed lines and notes about lost lines", () =>
  inDirectory(async (dir) => {
    assert.deepEqual(await journalTail(dir), []);
    const lines = Array.from({ length: 100 }, (_, index) => JSON.stringify(line(`line ${index}`)));
    lines.splice(99, 0, JSON.stringify({ time: "x", server: "server1", lost: 3 }), "not JSON");
    await Deno.writeTextFile(join(dir, "journal.jsonl"), `${lines.join("\n")}\n{"time": "2026`);
    assert.equal((await journalTail(dir)).length, 100);
    const few = await journalTail(dir, 500);
    assert.ok(few.length > 0 && few.length < 6);
    assert.equal(few.at(-1)!.text, "line 99");
  }));
