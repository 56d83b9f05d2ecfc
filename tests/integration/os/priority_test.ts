import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import os from "node:os";
import { fileURLToPath } from "node:url";

const AGENT = fileURLToPath(new URL("./priority_agent.ts", import.meta.url));

const mayGoAhead = (() => {
  const before = os.getPriority(0);
  try {
    os.setPriority(0, os.constants.priority.PRIORITY_HIGH);
    os.setPriority(0, before);
    return true;
  } catch {
    return false;
  }
})();

Deno.test({
  name: "priority: all threads of the agent have a raised priority, but a group's programs do not",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const args = ["run", "-A", "-q", AGENT, "threads"];
    const { stdout } = await new Deno.Command(Deno.execPath(), { args }).output();
    const { before, threads, script } = JSON.parse(new TextDecoder().decode(stdout));
    assert.deepEqual(threads, [mayGoAhead ? os.constants.priority.PRIORITY_HIGH : before]);
    assert.equal(script, mayGoAhead ? 0 : before);
  },
});

Deno.test({
  name: "priority: the sessions of agent and switch are raised too, but not one that the agent only shares",
  ignore: !mayGoAhead || !existsSync("/proc/self/autogroup"),
  async fn() {
    // The shell leads a session, and the agent either replaces it (exec) or runs as its child.
    for (const [line, agent] of [['exec "$@"', true], ['"$@"; :', false]] as const) {
      const args = ["-c", line, "sh", Deno.execPath(), "run", "-A", "-q", AGENT];
      const { stdout } = await new Deno.Command("sh", { args, stdout: "piped", detached: true }).spawn().output();
      assert.deepEqual(JSON.parse(new TextDecoder().decode(stdout)), { agent, switch: true, script: false });
    }
  },
});
