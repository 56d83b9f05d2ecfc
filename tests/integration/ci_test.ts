/**
 * Checks the tables in `.ci`: every test file runs somewhere, and a changed path selects its labs (the slow suites).
 */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { inFolder } from "../unit/agent/helpers.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const FILES = globSync("tests/**/*_test.ts", { cwd: ROOT });
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");

async function bash(script: string, args: string[] = [], cwd = ROOT) {
  const output = await new Deno.Command("bash", { args: ["-c", script, "bash", ...args], cwd, stdin: "null" }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code: output.code, lines: text(output.stdout).split("\n").slice(0, -1), err: text(output.stderr) };
}

async function placesOf(files: string[]) {
  return (await bash('. .ci/places.sh; for file; do place_of "$file"; done', files)).lines;
}

async function listed(script: string, cwd = ROOT) {
  const { code, lines, err } = await bash(script, [], cwd);
  assert.equal(code, 0, err);
  return lines.map((line) => line.split(" ")[0]!);
}

Deno.test("ci: every test file runs in the gate or in a lab, even one in a new directory", async () => {
  const parts = [...read(".ci/run").matchAll(/ files (gate-[a-z]+) /g)].map(([, place]) => place);
  const known = ["gate-quick", "gate-releases", ...parts, ...await listed(".ci/labs --list")];
  const places = await placesOf([...FILES, "tests/new/a_test.ts", "tests/a_test.ts"]);
  assert.equal(places.length, FILES.length + 2);
  assert.deepEqual(places.filter((place) => !known.includes(place)), []);
  assert.deepEqual(places.slice(-2), ["other", "other"]);
});

Deno.test("ci: no test of the gate measures real time", async () => {
  const timed = FILES.filter((file) => /^import .*\/stopwatch\.ts";$/m.test(read(file)));
  assert.ok(timed.length > 0);
  const places = await placesOf(timed);
  assert.deepEqual(timed.filter((_, index) => places[index]!.startsWith("gate-")), [], "use timerTest, or a lab");
});

Deno.test("ci: the table of paths names labs that exist", async () => {
  const paths = globSync("{bench,core,docs,examples,packaging,plugins,sandbox,tests}/**/*.*", { cwd: ROOT });
  const script = '. .ci/places.sh; for path; do labs_for "$path"; done | xargs -n 1 | sort -u';
  const sorts = [...new Map(paths.map((path) => [path.replace(/[^/]*?(_test)?(\.\w+)$/, "$1$2"), path])).values()];
  const named = (await bash(script, ["README.md", ...sorts])).lines;
  const known = ["all", ...await listed(".ci/labs --list")];
  assert.ok(named.length > 10);
  assert.deepEqual(named.filter((name) => !known.includes(name)), []);
});

Deno.test("ci: --touched sees commits, new files and removed ones, and an unknown path affects all", () =>
  inFolder(async (directory) => {
    const commit = "git add -A && git -c user.name=test -c user.email=test@example.org commit -qm change";
    const touchedAfter = (change: string) => listed(`${change} && .ci/labs --list --touched`, directory);
    const begin = `cp -r "${ROOT}.ci" . && mkdir -p plugins/ocf tests/bgp && echo a >plugins/ocf/a.ts`;
    assert.deepEqual(await touchedAfter(`${begin} && git init -qb main && ${commit} && git checkout -qb work`), []);
    assert.deepEqual(await touchedAfter(`echo a >CHANGELOG.md && ${commit}`), []);
    assert.deepEqual(await touchedAfter(`echo a >tests/bgp/a_test.ts && ${commit}`), ["bgp"]);
    assert.deepEqual(await touchedAfter("rm plugins/ocf/a.ts"), ["integration", "ocf", "bgp", "shapes"]);
    assert.deepEqual(await touchedAfter("echo a >unknown"), await listed(".ci/labs --list"));
  }));

Deno.test("ci: a lab or a commit that does not exist is named, and nothing runs", async () => {
  for (const args of ["--list demo no-such", "--list --touched no-such"]) {
    const { code, lines, err } = await bash(`.ci/labs ${args}`);
    assert.deepEqual([code, lines], [2, []]);
    assert.match(err, /"no-such"/);
  }
});
