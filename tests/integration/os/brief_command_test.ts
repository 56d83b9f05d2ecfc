import assert from "node:assert/strict";
import { exec } from "../../../core/os/exec.ts";

const { signal } = new AbortController();

Deno.test("exec: a brief command still leads its own session, and a failure to start it is still explained", async () => {
  const { stdout } = await exec(["cut", "-d", " ", "-f1,6", "/proc/self/stat"], { signal, brief: "query" });
  assert.match(stdout, /^(\d+) \1\n$/);
  await assert.rejects(exec(["baton-no-such-program"], { signal, brief: "query" }), { symptom: "program-missing" });
  await assert.rejects(exec(["/etc/passwd"], { signal, brief: "change" }), { symptom: "program-not-executable" });
});
