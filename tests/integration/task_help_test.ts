/** Each program that a `deno task` runs supports --help, and rejects an unknown option by name. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { tooWide } from "../unit/cli/too_wide.ts";

const PROGRAMS = {
  "task sim": "tests/sim/main.ts",
  "task suite tests/sim/mutations": "tests/sim/mutations/main.ts",
  "task suite tests/sim/random_mutations": "tests/sim/random_mutations/main.ts",
  "task suite tests/sim/explore": "tests/sim/explore/main.ts",
  "task suite tests/lab/network": "tests/lab/network/main.ts",
  "task suite tests/lab/kernel": "tests/lab/kernel/main.ts",
  "task suite tests/lab/systemd": "tests/lab/systemd/main.ts",
  "task suite tests/lab/typos": "tests/lab/typos/main.ts",
  "task suite tests/lab/services": "tests/lab/services/main.ts",
  "task suite tests/lab/shapes": "tests/lab/shapes/main.ts",
  "task suite tests/lab/campaign": "tests/lab/campaign/main.ts",
  "task suite tests/lab/scorecard": "tests/lab/scorecard/main.ts",
  "task suite tests/lab/flood": "tests/lab/flood/main.ts",
  "task demo": "sandbox/demo/main.ts",
  "run -A tests/lab/overload/main.ts": "tests/lab/overload/main.ts",
};

async function run(file: string, option: string) {
  const path = fileURLToPath(new URL(`../../${file}`, import.meta.url));
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", path, option],
    env: { NO_COLOR: "1" },
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, out: text(stdout), err: text(stderr) };
}

for (const [name, file] of Object.entries(PROGRAMS)) {
  Deno.test(`deno ${name}: --help prints its usage, a wrong option is named`, async () => {
    const help = await run(file, "--help");
    assert.deepEqual([help.code, help.err], [0, ""]);
    assert.ok(help.out.startsWith(`deno ${name} [`), help.out);
    assert.deepEqual(tooWide(help.out), []);
    const wrong = await run(file, "--no-such-option");
    assert.deepEqual([wrong.code, wrong.out], [2, ""]);
    assert.match(wrong.err, /--no-such-option/);
  });
}
