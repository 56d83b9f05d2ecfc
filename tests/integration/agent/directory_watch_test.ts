import assert from "node:assert/strict";
import { join } from "node:path";
import { DirectoryWatch } from "../../../core/agent/state/directory_watch.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";

/** Watches a directory that contains a lock file while `work` runs. */
function watching(
  work: (dir: string, watch: DirectoryWatch, noted: Reason[], base: string) => Promise<void>,
): Promise<void> {
  return inDirectory(async (base) => {
    const dir = join(base, "state");
    await Deno.mkdir(dir);
    await Deno.writeTextFile(join(dir, "lock"), "");
    const watch = new DirectoryWatch(dir, 5);
    const stop = new AbortController();
    const noted: Reason[] = [];
    const ended = watch.watch((reasons) => noted.push(...reasons), stop.signal);
    try {
      await work(dir, watch, noted, base);
    } finally {
      stop.abort();
      await ended;
    }
    if (await Deno.stat(dir).then(() => true, () => false)) {
      assert.deepEqual([...Deno.readDirSync(dir)].map(({ name }) => name).filter((name) => name === "probe"), []);
    }
  });
}

Deno.test("directory watch: a deleted directory is reported once, and so is its return", () =>
  watching(async (dir, watch, noted) => {
    await sleep(50);
    assert.deepEqual([watch.problem, noted], [null, []]);
    await Deno.rename(dir, `${dir}.away`);
    await until("it is noticed", () => watch.problem !== null);
    assert.match(watch.problem!, /were deleted or moved/);
    await Deno.rename(`${dir}.away`, dir);
    await until("that it is back too", () => watch.problem === null && noted.length === 2);
    assert.deepEqual(noted.map(({ kind, level }) => [kind, level]), [
      ["state-folder-lost", "error"],
      ["state-folder-back", "info"],
    ]);
  }));

Deno.test("directory watch: a replaced directory is detected", () =>
  watching(async (dir, watch) => {
    // The first directory still exists, so the new one can't reuse its inode number.
    await sleep(50);
    await Deno.rename(dir, `${dir}.away`);
    await Deno.mkdir(dir);
    await Deno.writeTextFile(join(dir, "lock"), "");
    await until("it is noticed", () => watch.problem !== null);
    await until("what it is", () => /replaced/.test(watch.problem ?? ""));
  }));

Deno.test("directory watch: a directory that is not writable is reported", () =>
  watching(async (dir, watch, _noted, base) => {
    // Simulates a full or read-only disk by putting something unremovable in place of the probe file. It is moved in
    // and out atomically, because the watch keeps creating and removing its probe.
    const obstacle = join(base, "obstacle");
    await Deno.mkdir(join(obstacle, "x"), { recursive: true });
    await until(
      "the obstacle is in its place",
      () => Deno.rename(obstacle, join(dir, "probe")).then(() => true, () => false),
    );
    await until("it is noticed", () => watch.problem !== null);
    assert.match(watch.problem!, /not writable/);
    await Deno.rename(join(dir, "probe"), obstacle);
    await until("it has recovered", () => watch.problem === null);
  }));

Deno.test("directory watch: a probe file left by a killed agent is harmless", () =>
  inDirectory(async (dir) => {
    for (const name of ["lock", "probe"]) await Deno.writeTextFile(join(dir, name), "");
    const stop = new AbortController();
    const noted: Reason[] = [];
    const ended = new DirectoryWatch(dir, 5).watch((reasons) => noted.push(...reasons), stop.signal);
    await until("it is removed", () => [...Deno.readDirSync(dir)].length === 1);
    await sleep(50);
    stop.abort();
    await ended;
    assert.deepEqual(noted, []);
  }));
