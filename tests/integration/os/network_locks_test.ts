import assert from "node:assert/strict";
import { networkLockOf } from "../../../core/os/linux/network_locks.ts";
import { until } from "../../kit/wait.ts";

const NAME = "network locks: a process that is exiting has no mount table, which is no error";

Deno.test(NAME, { ignore: Deno.build.os !== "linux" }, async () => {
  // The child stays a zombie, because its parent never waits for it.
  const args = ["-c", "sleep 0.2 & echo $!; exec sleep 60"];
  await using parent = new Deno.Command("sh", { args, stdout: "piped" }).spawn();
  const output = parent.stdout.getReader();
  const pid = Number(new TextDecoder().decode((await output.read()).value));
  await output.cancel();
  await until("a zombie", async () => (await Deno.readTextFile(`/proc/${pid}/stat`)).includes(") Z "), {
    withinMs: 30_000,
  });
  assert.equal(await networkLockOf([pid, parent.pid]), undefined);
  assert.equal(await networkLockOf([pid]), undefined);
});
