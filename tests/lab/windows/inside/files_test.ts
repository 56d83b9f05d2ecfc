import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { replaceSynced } from "../../../../core/base/synced_files.ts";
import { readKeys } from "../../../../core/agent/keys/key.ts";
import { StateFile } from "../../../../core/agent/state/state_file.ts";
import { findUnsafePermissions } from "../../../../core/base/ownership.ts";
import { makePrivateCommand, makePrivateDirectory, writePrivate } from "../../../../core/base/private_files.ts";
import { emptyDurableState } from "../../../../core/cluster/votes/durable.ts";
import { killTree } from "../../../../core/os/kill_tree.ts";
import { spawn } from "../../../../core/os/windows/spawn.ts";
import { sleep } from "../../../kit/wait.ts";
import { IS_WINE, test, wineTest } from "./on_windows.ts";

/** Asserts that `work` waits while another program holds the files, and succeeds after that. */
async function waitsFor(files: string[], work: () => Promise<unknown>): Promise<void> {
  const scanner = await spawn(["tool", "hold", "60000", ...files], { env: {} });
  await scanner.stdout.getReader().read();
  const working = work();
  assert.equal(await Promise.race([working, sleep(300).then(() => "waits")]), "waits");
  killTree(scanner.pid);
  await working;
}

test("files that a virus scanner holds are written and replaced when it lets go", async (directory) => {
  const state = await StateFile.open(directory, { cluster: "c", server: "s" });
  const save = () => state.save(emptyDurableState());
  await save().then(save);
  await waitsFor([`${directory}\\state.json`, `${directory}\\state.before.json`], save);
  await state.close();
  const file = `${directory}\\cluster.yaml`;
  await Deno.writeTextFile(file, "old");
  await waitsFor([file], () => replaceSynced(file, "new"));
  assert.equal(await Deno.readTextFile(file), "new");
});

wineTest("a key that others can read is refused, and one from PowerShell is the same key", async (directory) => {
  const [file, key] = [`${directory}\\baton.key`, "k".repeat(64)];
  await Deno.writeTextFile(file, key);
  await assert.rejects(readKeys(file), /is readable by other users; run `icacls .* \/remove:g \*S-1-1-0`/);
  await writePrivate(file, key);
  await Deno.writeFile(file, Buffer.from(`\ufeff${key}\r\n`, "utf16le"));
  assert.deepEqual(await readKeys(file), [new TextEncoder().encode(key)]);
});

test("permissions are read and set, also at a path of over 260 characters", async (directory) => {
  const deep = directory + `\\${"d".repeat(100)}`.repeat(3);
  await makePrivateDirectory(deep);
  assert.deepEqual([await findUnsafePermissions(deep), await makePrivateCommand(deep)], [undefined, undefined]);
  if (IS_WINE) assert.match((await findUnsafePermissions("Z:\\tmp"))!.message, /can be modified by Everyone/);
});
