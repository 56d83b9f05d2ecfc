import assert from "node:assert/strict";
import { join } from "node:path";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { withSlowSyncs } from "../slow_syncs.ts";
import { writePrivate } from "../../../../core/base/private_files.ts";

Deno.test("apply: a finished write is on disk, complete, and readable only by its owner", () =>
  inDirectory((directory) =>
    withSlowSyncs(async (ended) => {
      const path = join(directory, "text");
      await writePrivate(path, "a longer text");
      assert.equal(ended.data, 1);
      await writePrivate(path, "short");
      assert.deepEqual([ended.data, await Deno.readTextFile(path)], [2, "short"]);
      if (Deno.build.os !== "windows") assert.equal((await Deno.stat(path)).mode! & 0o777, 0o600);
    })
  ));

Deno.test("apply: a committed configuration survives a power loss, with its directory entry and its metadata", () =>
  inDirectory((directory) =>
    withSlowSyncs(async (ended) => {
      const path = join(directory, "cluster.yaml");
      await Deno.writeTextFile(path, "cluster: old\n");
      const store = new ConfigStore(path, directory);
      const text = "cluster: new\n";
      const applied = { generation: 1, digest: await digestOf(text), order: ["a"], mayMove: false, by: "t" };
      await store.prepare(applied, { text, dropIns: {} });
      // The new file, its generation, and its copy.
      assert.deepEqual(ended, { data: 3, folder: 0 });
      await store.commit(applied, true, "cluster: old\n");
      // The trial record and the final generation, and a directory sync after each of the three renames.
      assert.deepEqual(ended, { data: 5, folder: Deno.build.os === "windows" ? 0 : 3 });
      assert.equal(await Deno.readTextFile(path), text);
    })
  ));
