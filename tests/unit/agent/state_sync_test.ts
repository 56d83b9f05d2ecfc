import assert from "node:assert/strict";
import { join } from "node:path";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { StateError } from "../../../core/agent/state/state_directory.ts";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { inDirectory } from "../../kit/directory.ts";
import { withSlowSyncs } from "./slow_syncs.ts";

const OWNER = { cluster: "c", server: "server1" };

const stateOf = (epoch: number): DurableState => ({
  ...emptyDurableState(),
  voteRecords: { g: { epoch, holder: "server1", won: true, released: false } },
});

/** Leaves the state of an agent that was killed right after its second write. Returns the files, the latest first. */
async function killed(dir: string): Promise<[string, string]> {
  const file = await StateFile.open(dir, OWNER);
  for (const epoch of [1, 2]) await file.save(stateOf(epoch));
  await file.close();
  return [join(dir, "state.before.json"), join(dir, "state.json")];
}

Deno.test("state that a killed agent left in the page cache is synced before it is used, and the other file is not touched", () =>
  inDirectory(async (dir) => {
    const paths = await killed(dir);
    const texts = () => Promise.all(paths.map((path) => Deno.readTextFile(path)));
    const left = await texts();
    await withSlowSyncs(async (ended) => {
      const file = await StateFile.open(dir, OWNER);
      try {
        assert.deepEqual((await file.load()).state, stateOf(2));
        assert.deepEqual(ended, { data: 1, folder: Deno.build.os === "windows" ? 0 : 1 });
      } finally {
        await file.close();
      }
    });
    assert.deepEqual(await texts(), left);
  }));

Deno.test("stored state that can't be synced is not used", () =>
  inDirectory(async (dir) => {
    await killed(dir);
    const { syncData } = Deno.FsFile.prototype;
    Object.assign(Deno.FsFile.prototype, { syncData: () => Promise.reject(new Error("input/output error")) });
    const file = await StateFile.open(dir, OWNER);
    try {
      await assert.rejects(file.load(), (error: Error) =>
        error instanceof StateError && /synced.*input\/output error/.test(error.message));
    } finally {
      Object.assign(Deno.FsFile.prototype, { syncData });
      await file.close();
    }
  }));
