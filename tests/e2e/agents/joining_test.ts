import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { lacks, succeeds } from "../../kit/needs.ts";

const NAME = "changes: an instance with another address joins by itself, when the old one is proven gone";
const ALONE = ["-n", "sh", "-c", 'ip link set lo up && ip route add local 10.0.0.0/16 dev lo && exec "$@"', "alone"];

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare and ip", await succeeds("unshare", ...ALONE, "true")),
  async fn() {
    const program = fileURLToPath(new URL("./joining_program.ts", import.meta.url));
    const args = [...ALONE, Deno.execPath(), "run", "-A", program];
    const { code, stderr } = await new Deno.Command("unshare", { args }).output();
    assert.equal(code, 0, new TextDecoder().decode(stderr));
  },
});
