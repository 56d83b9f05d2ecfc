/**
 * Tests how an agent stores a configuration in two phases, prepare and commit. A committed one is on trial until an
 * agent has run with it successfully.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { Trial } from "../../../../core/features/apply/trial.ts";
import { inDirectory } from "../../../kit/directory.ts";

const [OLD, NEW] = ["cluster: old\n", "cluster: new\n"];
const APPLIED = { generation: 1, digest: await digestOf(NEW), order: ["a"], mayMove: false, by: "test" };
const NEXT = { text: NEW, dropIns: { "mine.sh": "true\n" }, previous: { text: OLD, dropIns: {} } };

async function storeIn(directory, stateDir = directory) {
  await Deno.writeTextFile(join(directory, "cluster.yaml"), OLD);
  return new ConfigStore(join(directory, "cluster.yaml"), stateDir);
}

Deno.test("config store: a prepared version changes nothing, survives a restart, and is on trial once committed", () =>
  inDirectory(async (directory) => {
    await (await storeIn(directory)).prepare(APPLIED, NEXT);
    const store = await storeIn(directory);
    await store.finishCommit();
    assert.deepEqual([await store.prepared(), (await store.readApplied()).generation], [APPLIED, 0]);
    assert.equal(await store.committed(), undefined);
    assert.equal((await store.commit(APPLIED, true, OLD)).isSetAside, false);
    assert.deepEqual(await store.committed(), { format: 1, path: store.path, ...NEXT });
    assert.deepEqual([await Deno.readTextFile(store.path), await store.prepared()], [NEW, undefined]);
    assert.notEqual(await Trial.open(directory, APPLIED.digest), null);
  }));

Deno.test("config store: a commit that was decided before a power loss is finished at the next start", () =>
  inDirectory(async (directory) => {
    const store = await storeIn(directory);
    await store.prepare(APPLIED, NEXT);
    await Deno.rename(join(directory, "applied.json.next"), join(directory, "applied.json"));
    await store.finishCommit();
    assert.deepEqual([(await store.committed()).text, await Deno.readTextFile(store.path)], [NEW, NEW]);
  }));

Deno.test("config store: a version that can't be written to the state directory does not replace cluster.yaml", () =>
  inDirectory(async (directory) => {
    // Nothing can be written there, as on a full disk.
    const store = await storeIn(directory, join(directory, "missing"));
    await assert.rejects(store.prepare(APPLIED, NEXT), /state directory/);
    await assert.rejects(store.commit(APPLIED, true, OLD), /staged copy/);
    await store.dropPrepared();
    assert.deepEqual([await Deno.readTextFile(store.path), existsSync(`${store.path}.next`)], [OLD, false]);
  }));
