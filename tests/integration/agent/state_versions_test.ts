/** A state that another version of Baton has written keeps an agent from starting, and stays as it is. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { StateError } from "../../../core/agent/state/state_directory.ts";
import { inDirectory } from "../../kit/directory.ts";
import { FILES, recall, saveThree, stateOf } from "./state_files.ts";
import { masked } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns the contents of the directory, apart from the lock. */
function contentOf(dir: string): Record<string, string> {
  const names = [...Deno.readDirSync(dir)].map(({ name }) => name).filter((name) => name !== "lock");
  return Object.fromEntries(names.map((name) => [name, Deno.readTextFileSync(join(dir, name))]));
}

/** Rewrites a file as another version would: with a changed state and a valid checksum. */
async function rewrite(path: string, change: (state: Record<string, unknown>) => void): Promise<void> {
  const envelope = JSON.parse(await Deno.readTextFile(path));
  change(envelope.state);
  const text = JSON.stringify([envelope.number, envelope.state]);
  envelope.sha256 = createHash("sha256").update(text).digest("hex");
  await Deno.writeTextFile(path, JSON.stringify(envelope));
}

Deno.test("the state of another version is refused with both versions, and nothing changes", (t) =>
  inDirectory(async (dir) => {
    const [first, second] = FILES.map((name) => join(dir, name)) as [string, string];
    const refused = async (facts: RegExp) => {
      const before = contentOf(dir);
      const error = await recall(dir).catch((error) => error);
      assert.ok(error instanceof StateError, String(error));
      assert.match(error.message, facts);
      await wording(t, masked(error.message));
      assert.deepEqual(contentOf(dir), before);
    };
    const reset = async () => {
      for (const name of Object.keys(contentOf(dir))) await Deno.remove(join(dir, name));
      await saveThree(dir);
    };
    for (const path of [first, second]) {
      await reset();
      const text = await Deno.readTextFile(path);
      await Deno.writeTextFile(path, text.replace('"format":1', '"format":99,"baton":"9.1.0"'));
      // Tear the other file, which would normally get it set aside.
      await Deno.writeTextFile(path === first ? second : first, "{");
      await refused(
        /Baton 9\.1\.0.* 99\b/,
      );
    }
    await reset();
    await rewrite(second, (state) => state.pins = { g: { server1: { number: 1, boot: "b", until: 7 } } });
    await refused(
      /"pins\.g\.server1\.until"/,
    );
    await reset();
    await rewrite(second, (state) => state.intents = { g: { version: 3, run: true, by: "Zoë", until: { ms: 7 } } });
    await refused(/`intents\.g\.until`/);
    await reset();
    await rewrite(first, (state) => state.voteRecords = []);
    await refused(/voteRecords/);
  }));

Deno.test("a field that this version does not know does no harm while it is empty", () =>
  inDirectory(async (dir) => {
    await saveThree(dir);
    for (const name of FILES) await rewrite(join(dir, name), (state) => state.promises = {});
    assert.deepEqual(await recall(dir), { state: stateOf(3), remembers: true, warnings: [] });
  }));
