import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { inNamespace } from "../../kit/guests/namespace.ts";
import { whyUnsupported } from "../../kit/tools.ts";
import { lacks } from "../../kit/needs.ts";
import { pythonEnv } from "./python_env.ts";

const STEPS = fileURLToPath(new URL("./quick_start.ts", import.meta.url));
const ignore = lacks("the quick start", "root on Linux", whyUnsupported() === undefined);

for (const kind of ["vip", "eip"]) {
  Deno.test(
    `quick start: the ${kind} example runs on its stack, and check --all finds only moto's limitations`,
    { ignore },
    async () => {
      // Install now, because the namespace has no network for downloads.
      await pythonEnv();
      const { code, out } = await inNamespace(["run", "-A", "-q", "--no-check", STEPS, kind], {}, "piped");
      assert.equal(code, 0, out);
    },
  );
}
