import assert from "node:assert/strict";
import { join } from "node:path";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

async function baton(args: string[], env: Record<string, string> = {}) {
  const { code, stdout, stderr } = await batonCommand(args, {
    env: { NO_COLOR: "1", ...env },
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { status: code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
}

Deno.test({
  name: "an agent that lacks a system program reports it with a code that baton explain knows",
  ignore: Deno.build.os !== "linux",
  async fn() {
    await inDirectory(async (dir) => {
      const path = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        path,
        `cluster: c\nstate: state\nservers: { server1: { interconnect: "127.0.0.1:7710" } }
groups: { g: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }\n`,
      );
      // The agent runs `ip` to list the network interfaces before it binds or starts anything.
      const { status, err } = await baton(["run", "--no-power", "-c", path], {
        PATH: "/nonexistent-folder",
        BATON_SANDBOX: "",
      });
      assert.equal(status, 1);
      const [, code] = /^error: .*\bip\b.*install.* \(explain (\d+)\)$/m.exec(err) ?? [];
      assert.equal(code, "99", err);
      const { out } = await baton(["explain", code!]);
      assert.match(out, /program.*missing.*PATH/);
    });
  },
});
