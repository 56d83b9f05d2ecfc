import assert from "node:assert/strict";
import { join } from "node:path";
import { WorkError } from "../../../core/cli/command.ts";
import { Draft } from "../../../core/features/setup/draft.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("setup: a draft starts from the existing file, or from nothing if there is none", () =>
  inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    assert.equal((await Draft.open(path, {})).base, null);
    await Deno.writeTextFile(path, "cluster: shop\n", { mode: 0o600 });
    assert.equal((await Draft.open(path, {})).base, "cluster: shop\n");
  }));

Deno.test("setup: a file that can't be read is not taken for a missing one", () =>
  inDirectory(async (directory) => {
    await assert.rejects(
      Draft.open(directory, {}),
      (error) => error instanceof WorkError && /be read/.test(error.message),
    );
  }));

Deno.test("setup: a review names the mistakes, and leaves no temporary file", () =>
  inDirectory(async (directory) => {
    const { valid, notes } = await (await Draft.open(join(directory, "cluster.yaml"), {})).review({ cluster: "shop" });
    assert.equal(valid, false);
    assert.match(JSON.stringify(notes), /servers/);
    assert.deepEqual(await Array.fromAsync(Deno.readDir(directory)), []);
  }));
