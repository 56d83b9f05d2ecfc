/** Each program that a `deno task` runs supports --help, and rejects an unknown option by name. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { SUITES } from "../kit/suites.ts";
import { tooWide } from "../unit/cli/too_wide.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The arguments of `deno task`. */
const PROGRAMS = [
  "sim",
  "demo",
  ...Object.keys(SUITES).filter((path) => SUITES[path].jobs === undefined).map((path) => `suite ${path}`),
];

async function run(task: string, ...options: string[]) {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "-q", ...task.split(" "), ...options],
    cwd: ROOT,
    env: { NO_COLOR: "1" },
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, out: text(stdout), err: text(stderr) };
}

for (const name of PROGRAMS) {
  Deno.test(`deno task ${name}: --help prints its usage, a wrong option is named`, async () => {
    const help = await run(name, "--help");
    assert.deepEqual([help.code, help.err], [0, ""]);
    assert.ok(help.out.startsWith(`deno task ${name} [`), help.out);
    assert.deepEqual(tooWide(help.out), []);
    const wrong = await run(name, "--no-such-option");
    assert.deepEqual([wrong.code, wrong.out], [2, ""]);
    assert.match(wrong.err, /--no-such-option/);
  });
}

Deno.test("deno task suite: lists the suites, runs a file with options, and names a wrong path", async () => {
  const { code, out } = await run("suite");
  assert.deepEqual([code, tooWide(out), Object.keys(SUITES).filter((path) => !out.includes(path))], [0, [], []]);
  const one = await run("suite ./tests/unit/docs_width_test.ts", "--filter", "a long line is found");
  assert.match(one.out, /\b1 passed \| 0 failed/);
  for (const path of ["tests/none", "tests/unit/none_test.ts", "tests/lab/windows/inside"]) {
    const wrong = await run(`suite ${path}`);
    assert.deepEqual([wrong.code, wrong.out, wrong.err.startsWith(`"${path}"`)], [2, "", true]);
  }
});
