/**
 * Checks the tables in `.ci`: every test file runs somewhere, and a change selects lab cases of a bounded cost.
 */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { suiteOf, SUITES } from "../kit/suites.ts";
import { inDirectory } from "../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const FILES = globSync("tests/**/*_test.ts", { cwd: ROOT });
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");

async function bash(script: string, args: string[] = [], cwd = ROOT) {
  const output = await new Deno.Command("bash", { args: ["-c", script, "bash", ...args], cwd, stdin: "null" }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code: output.code, lines: text(output.stdout).split("\n").slice(0, -1), err: text(output.stderr) };
}

async function placesOf(files: string[]) {
  return (await bash('. .ci/places.sh; for file; do place_of "$file" || echo none; done', files)).lines;
}

async function listed(script: string, cwd = ROOT) {
  const { code, lines, err } = await bash(script, [], cwd);
  assert.equal(code, 0, err);
  return lines.map((line) => line.split(" ")[0]!);
}

Deno.test("ci: every test file runs in the gate or in the lab of its suite", async () => {
  const parts = [...read(".ci/run").matchAll(/ files (gate-[a-z]+) /g)].map(([, place]) => place);
  const known = ["gate-quick", ...parts, ...await listed(".ci/labs --list")];
  const places = await placesOf(FILES);
  const isPlaced = (file, place) => known.includes(place) && (place.startsWith("gate-") || place === suiteOf(file));
  assert.deepEqual(FILES.filter((file, at) => !isPlaced(file, places[at])), [], "add these to .ci/places.sh");
  assert.deepEqual(await placesOf(["tests/new/a_test.ts", "tests/lab/kernel/lab/a_test.ts"]), ["none", "none"]);
});

Deno.test("ci: labs and searches have the names of suites, and tests/README.md describes each suite", async () => {
  const names = [...await listed(".ci/labs --list"), ...await listed(".ci/search --list")];
  assert.deepEqual(names.filter((name) => !(name in SUITES)), ["sandbox/demo"]);
  assert.deepEqual(FILES.filter((file) => suiteOf(file) === undefined), []);
  assert.deepEqual(Object.keys(SUITES).filter((path) => !read("tests/README.md").includes(`\`${path}\``)), []);
});

Deno.test("ci: no test of the gate measures real time", async () => {
  const timed = FILES.filter((file) => /^import .*\/stopwatch\.ts";$/m.test(read(file)));
  assert.ok(timed.length > 0);
  const places = await placesOf(timed);
  assert.deepEqual(timed.filter((_, index) => places[index]!.startsWith("gate-")), [], "use timerTest, or a lab");
});

const TABLES = "set -u; . .ci/places.sh; . .ci/cases.sh; . .ci/touched.sh";
const [AREA_LIMIT_S, TOTAL_LIMIT_S] = [15 * 60, 45 * 60];

/** Runs a script that uses the tables, and returns the words of each line that it prints. */
async function rowsOf(script: string, args: string[] = []) {
  const { code, lines, err } = await bash(`${TABLES}; ${script}`, args);
  assert.deepEqual([code, err], [0, ""]);
  return lines.map((line) => line.trim().split(/ +/));
}

async function fixedCases() {
  const rows = await rowsOf(
    'for c in "${cases[@]}"; do echo "$c ${cost_of[$c]} ${lab_of[$c]} ${command_of[$c]}"; done',
  );
  return rows.map(([name, cost, lab, command, ...args]) => ({ name, costS: Number(cost), lab, command, args }));
}

async function areas() {
  const rows = await rowsOf('for area in "${!cases_of[@]}"; do echo "$area ${cases_of[$area]}"; done');
  return new Map(rows.map(([area, ...names]) => [area, names]));
}

/** Returns what is listed for these changed paths. `before` is a script that runs first. */
async function selectionFor(paths: string[], before = "") {
  const rows = await rowsOf(`${before}\nselect_areas "$@" && select_files "$@" && print_selection`, paths);
  const costs = rows.filter(([word]) => word !== "NOT" && word !== "total");
  return {
    names: costs.slice(1).map(([name]) => name),
    totalS: costs.reduce((sum, [, cost]) => sum + Number(cost), 0),
    leftOut: rows.filter(([word]) => word === "NOT").map(([, , path]) => path),
  };
}

Deno.test("ci: the fixed cases cost at most 15 minutes for each area, and 45 minutes in all", async () => {
  const costs = new Map((await fixedCases()).map(({ name, costS }) => [name, costS]));
  const [[buildS]] = await rowsOf("echo $BUILD_S");
  const costOf = (names: string[]) => names.reduce((sum, name) => sum + costs.get(name), Number(buildS));
  for (const [area, names] of await areas()) assert.ok(costOf(names) <= AREA_LIMIT_S, `${area}: ${costOf(names)} s`);
  const totalS = costOf([...costs.keys()]);
  assert.ok(totalS <= TOTAL_LIMIT_S, `${totalS} s`);
});

Deno.test("ci: each fixed case has an area, and names a lab, and a program or test files that exist", async () => {
  const [cases, labs] = [await fixedCases(), await listed(".ci/labs --list")];
  assert.deepEqual(cases.map(({ name }) => name).sort(), [...new Set([...(await areas()).values()].flat())].sort());
  for (const { name, costS, lab, command, args } of cases) {
    assert.ok(costS > 0 && labs.includes(lab) && args.length > 0, name);
    if (command === "test_files") {
      assert.deepEqual(args.filter((file) => !FILES.includes(file)), []);
      assert.deepEqual(await placesOf(args), args.map(() => lab), name);
    } else if (command !== "simulation") {
      assert.ok(["exploration", "namespaces", "program"].includes(command) && SUITES[lab].jobs === undefined, name);
    }
  }
});

Deno.test("ci: every tracked path has an area, and all product code has cases", async () => {
  const known = await areas();
  const rows = await rowsOf(
    'git ls-files | while read -r path; do printf "%s " "$path"; area_of "$path" || echo; done',
  );
  assert.deepEqual(rows.filter(([, area]) => !known.has(area)), [], "add these to area_of in .ci/cases.sh");
  const product = rows.filter(([path]) => /^(core|packaging|plugins|sandbox|main)\b.*(?<!\.md)$/.test(path));
  assert.ok(product.length > 1_000);
  assert.deepEqual(product.filter(([, area]) => known.get(area).length === 0), []);
});

Deno.test("ci: a path selects the cases that depend on it, and prose only the tests of the docs", async () => {
  const namesFor = async (...paths: string[]) => (await selectionFor(paths)).names;
  assert.ok((await namesFor("core/config/spec.ts")).includes("nginx-typos"));
  assert.ok((await namesFor("plugins/service/resource.ts")).includes("windows-service"));
  assert.deepEqual(await namesFor("docs/mirror.md", "core/cluster/README.md", "CHANGELOG.md"), ["docs"]);
  assert.deepEqual(await namesFor("plugins/ocf/resource.ts", "tests/interop/ocf/failover_test.ts"), ["ocf-failover"]);
  assert.deepEqual(await namesFor("tests/lab/windows/inside/files_test.ts"), ["tests/lab/windows/source_test.ts"]);
  assert.deepEqual(await namesFor("tests/integration/ci_test.ts", "tests/e2e/agents/removed_test.ts"), []);
});

Deno.test("ci: changed test files stay within the limits, and those that don't fit are named", async () => {
  const cases = await fixedCases();
  const allAreas = 'for one in "${cases[@]}"; do selected_by[$one]=all; done';
  for (
    const [labs, before, limitS] of [["lab/systemd", "", AREA_LIMIT_S], [
      "{lab/kernel,lab/systemd,lab/typos,sim}",
      allAreas,
      TOTAL_LIMIT_S,
    ]]
  ) {
    const files = globSync(`tests/${labs}/*_test.ts`, { cwd: ROOT });
    const { names, totalS, leftOut } = await selectionFor(files, before);
    assert.ok(totalS <= limitS && leftOut.length > 0, `${labs}: ${totalS} s`);
    const run = names.flatMap((name) => cases.find((one) => one.name === name)?.args ?? name);
    assert.deepEqual([...run.filter((word) => files.includes(word)), ...leftOut].sort(), files.sort());
  }
});

const COMMIT = "git add -A && git -c user.name=test -c user.email=test@example.org commit -qm change";
const COPY = `cp -r "${ROOT}.ci" . && mkdir -p plugins/ocf tests/interop/bgp && echo a >plugins/ocf/a.ts`;
const BRANCH = `git init -qb main && ${COMMIT} && git checkout -qb work`;

Deno.test("ci: --touched sees commits, new files and removed ones, and refuses a path without an area", () =>
  inDirectory(async (directory) => {
    const touchedAfter = async (change: string) =>
      (await listed(`${change} && .ci/labs --list --touched`, directory)).slice(1, -1);
    assert.deepEqual(await touchedAfter(`${COPY} && ${BRANCH}`), []);
    assert.deepEqual(await touchedAfter(`echo a >CHANGELOG.md && ${COMMIT}`), []);
    assert.deepEqual(await touchedAfter(`echo a >tests/interop/bgp/a_test.ts && ${COMMIT}`), [
      "tests/interop/bgp/a_test.ts",
    ]);
    assert.deepEqual(await touchedAfter("rm plugins/ocf/a.ts"), ["ocf-failover", "tests/interop/bgp/a_test.ts"]);
    const { code, lines, err } = await bash("echo a >plugins/new.ts && .ci/labs --list --touched", [], directory);
    assert.deepEqual([code, lines], [2, []]);
    assert.match(err, /"plugins\/new.ts" .*\.ci\/cases\.sh/);
  }));

Deno.test("ci: --touched goes on after a failed case, prints real and declared times, and fails", () =>
  inDirectory(async (directory) => {
    const fakes = `begin() { scratch=$PWD/.git memory=$PWD/.git; }; needs() { :; }
      deno() { echo "1 passed, 0 failed"; [[ $* != *tests/interop/ocf/* ]]; }`;
    const script =
      `${COPY} && echo "$1" >>.ci/lanes.sh && ${BRANCH} && touch plugins/ocf/b.ts tests/interop/bgp/a_test.ts`;
    const { code, lines, err } = await bash(`${script} && .ci/labs --touched`, [fakes], directory);
    assert.deepEqual([code, err, lines.at(-1)], [1, "", "3 passed, 1 failed"]);
    const timed = lines.flatMap((line) => /^ +\d+ s +\d+ s +(\S+)$/.exec(line)?.[1] ?? []);
    assert.deepEqual(timed, ["build", "ocf-failover", "tests/interop/bgp/a_test.ts", "total"]);
  }));

Deno.test("ci: a lab or a commit that does not exist is named, and nothing runs", async () => {
  for (const args of ["--list sandbox/demo no-such", "--list --touched no-such"]) {
    const { code, lines, err } = await bash(`.ci/labs ${args}`);
    assert.deepEqual([code, lines], [2, []]);
    assert.match(err, /"no-such"/);
  }
});

Deno.test("ci: a search draws a new seed, and prints how to replay a failure", () =>
  inDirectory(async (directory) => {
    const fakes = `begin() { scratch=$(mktemp -d -p .); }; deno() { [[ $* != *--aws* ]]; }`;
    await bash(`cp -r "${ROOT}.ci" . && echo "$1" >>.ci/lanes.sh`, [fakes], directory);
    const [first, second] = [
      await bash(".ci/search tests/sim", [], directory),
      await bash(".ci/search tests/sim", [], directory),
    ];
    assert.notEqual(first.lines[0], second.lines[0]);
    const { code, lines } = await bash(".ci/search tests/sim 77", [], directory);
    assert.deepEqual([code, lines.at(-1)], [1, "10 passed, 1 failed"]);
    assert.match(
      lines.join("\n"),
      /^Repeat this search: deno task sim --aws --first 77 .*\nReplay .* --aws --trace SEED/m,
    );
    for (const wrong of ["tests/none", "tests/sim 0"]) {
      assert.equal((await bash(`.ci/search ${wrong}`, [], directory)).code, 2);
    }
  }));
