/** The plugins that a new user starts from must notice a network partition. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exec } from "../../../core/os/exec.ts";
import { lacks } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { canUnshare, IN_OWN_NAMESPACES } from "../os/own_network.ts";

const NAME = "README.md's script and the templates: a refusal and dropped packets are errors, a failed lookup unknown";

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare, ip and mount", await canUnshare()),
  fn: () =>
    inDirectory(async (directory) => {
      const program = fileURLToPath(new URL("./first_plugins_program.ts", import.meta.url));
      const command = [...IN_OWN_NAMESPACES, Deno.execPath(), "run", "-A", program, directory] as const;
      const { status, stdout, stderr } = await exec(command, { signal: AbortSignal.timeout(100_000) });
      assert.equal(status, 0, stderr);
      const { "quorum.ts": tieBreaker, ...others } = JSON.parse(stdout);
      const expected = { open: "normal", refused: "error", dropped: "error", unresolved: "unknown" };
      assert.equal(Object.keys(others).length, 5);
      for (const [name, statuses] of Object.entries(others)) assert.deepEqual(statuses, expected, `${name}\n${stderr}`);
      // Anything but `normal` is no vote. Its timeout is so short that a busy machine may miss the open port too.
      for (const network of ["refused", "dropped", "unresolved"]) assert.equal(tieBreaker[network], "unknown", stderr);
    }),
});
