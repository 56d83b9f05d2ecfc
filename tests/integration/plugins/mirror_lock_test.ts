import assert from "node:assert/strict";
import { withMirrorLock } from "../../../core/features/mirror/lock.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("mirror lock: it excludes other processes until the work has ended, and a wait for it has a deadline", () =>
  inDirectory(async (root) => {
    const directory = `${root}/mirrors/md`;
    const isFree = async () =>
      (await new Deno.Command("flock", { args: ["-n", `${directory}/lock`, "true"] }).output()).success;
    const { signal } = new AbortController();
    // The first turn creates the file.
    for (const turn of ["first", "second"]) {
      const work = async () => {
        assert.equal(await isFree(), false);
        await assert.rejects(withMirrorLock(directory, AbortSignal.abort(), assert.fail), { name: "AbortError" });
        throw new Error(turn);
      };
      await assert.rejects(withMirrorLock(directory, signal, work), { message: turn });
    }
  }));
