import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exec } from "../../../core/os/exec.ts";
import { lacks } from "../../kit/needs.ts";
import { canUnshare, IN_OWN_NAMESPACES } from "./own_network.ts";

const NAME = "every address type configures its local address, proves that it is there, and starts without a link";

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare, ip and mount", await canUnshare()),
  fn: async () => {
    const program = fileURLToPath(new URL("./local_addresses_program.ts", import.meta.url));
    const command = [...IN_OWN_NAMESPACES, Deno.execPath(), "run", "-A", program] as const;
    const result = await exec(command, { signal: AbortSignal.timeout(60_000) });
    assert.equal(result.status, 0, result.stderr);
    const observed = {
      before: [false, "ready"],
      unlinked: "the network interface eth0 has no link",
      started: [true, "normal"],
      removed: [false, "address-gone"],
      restarted: [true, "normal"],
    };
    assert.deepEqual(JSON.parse(result.stdout), {
      "aws-eip": observed,
      "aws-secondary-ip": observed,
      "aws-vip": observed,
      "floating-ip": observed,
    });
  },
});
