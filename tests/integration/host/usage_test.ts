import assert from "node:assert/strict";
import { usageOf } from "../../../core/drop_ins/usage.ts";
import { exec } from "../../../core/os/exec.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test({
  name: "usage: reports a process's resource usage, and nothing for a missing process",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const usage = await usageOf(Deno.pid);
    assert.ok(usage && usage.memoryMb > 10 && usage.cpuMs > 0);
    assert.equal(await usageOf(2 ** 30), undefined);
  },
});

Deno.test({
  name: "usage: a process that exits while it is sampled leaks no read",
  ignore: Deno.build.os !== "linux",
  async fn() {
    await inDirectory(async (proc) => {
      await Deno.mkdir(`${proc}/7`);
      // A read of this pipe blocks forever. If one starts before `status` has been read, the leak check fails the test.
      await exec(["mkfifo", `${proc}/7/stat`], { signal: AbortSignal.timeout(10_000) });
      assert.equal(await usageOf(7, proc), undefined);
    });
  },
});
