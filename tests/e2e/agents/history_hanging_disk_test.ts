/**
 * The history on a disk that hangs. The runtime can't measure the coverage of a thread that hangs, so this test is kept
 * apart from those that the mutation tests run.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { HISTORY_FILE } from "../../../core/features/history/store.ts";
import { line, withFile } from "../../integration/agent/history_file.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";

Deno.test({
  name: "history: while its disk hangs, the agent keeps working, and can exit; afterwards everything is written",
  ignore: Deno.build.os === "windows",
  fn: () =>
    inDirectory(async (dir) => {
      // Opening a FIFO blocks until its other end is opened.
      const path = join(dir, HISTORY_FILE);
      const hang = () => new Deno.Command("mkfifo", { args: [path] }).output();
      const unblockDisk = async () => {
        const bothEnds = await Deno.open(path, { read: true, write: true });
        await Deno.remove(path);
        bothEnds.close();
      };
      await hang();
      await withFile(dir, { slowMs: 20 }, async ({ file, problems }) => {
        for (let number = 1; number <= 10; number++) file.add(line(number));
        await until("it is told", () => problems.length === 1);
        assert.deepEqual(problems, ["slow"]);
        await assert.rejects(file.select({ limit: 1 }, AbortSignal.timeout(20)), { name: "TimeoutError" });
        await unblockDisk();
        await until("it is over", () => problems.at(-1) === null);
        assert.equal((await file.select({ limit: 100 }, new AbortController().signal)).length, 10);
      });
      await Deno.remove(path);
      await hang();
      await withFile(dir, {}, ({ file }) => Promise.resolve(file.add(line(11))));
      await unblockDisk();
    }),
});
