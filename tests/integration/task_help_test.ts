/** Each program that a `deno task` runs supports --help, and rejects an unknown option by name. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { tooWide } from "../unit/cli/too_wide.ts";

const PROGRAMS = {
  "task sim": "tests/sim/main.ts",
  "task mutations": "tests/sim/mutations.ts",
  "task mutants": "tests/mutation/main.ts",
  "task explore": "tests/explore/main.ts",
  "task lab": "tests/lab/main.ts",
  "task lab:kernel": "tests/kernel/main.ts",
  "task lab:systemd": "tests/systemd/main.ts",
  "task lab:typos": "tests/typos/main.ts",
  "task lab:services": "tests/services/main.ts",
  "task lab:shapes": "tests/services/shapes/main.ts",
  "task lab:campaign": "tests/services/shapes/campaign_main.ts",
  "task lab:scorecard": "tests/services/scorecard/main.ts",
  "task flood": "tests/flood/main.ts",
  "task demo": "sandbox/demo/main.ts",
  "run -A tests/overload/main.ts": "tests/overload/main.ts",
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
