/** The text output of commands fits a terminal of 80 columns, whatever the configuration or the agent's status. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { runFlag } from "../../../core/app/flags.ts";
import { checkCommand } from "../../../core/cli/check.ts";
import type { Command } from "../../../core/cli/command.ts";
import { diff } from "../../../core/features/apply/command.ts";
import { explain } from "../../../core/cli/explain.ts";
import { plugin } from "../../../core/features/plugin_kit/command.ts";
import { simulate } from "../../../core/features/whatif/command.ts";
import { status } from "../../../core/cli/status.ts";
import { CODES } from "../../../core/explain/codes.ts";
import { REASONS } from "../../../core/explain/reasons.ts";
import { inDirectory } from "../../kit/directory.ts";
import { examplePath, EXAMPLES, readExample } from "../../unit/config/examples.ts";
import { tooWide } from "../../unit/cli/too_wide.ts";

/** Edits of an example. Each makes `check` print a different message. */
const CHANGES: readonly (readonly [from: RegExp, to: string])[] = [
  [/^timing: .*$/m, "timing: fast"],
  [/^timing: .*$/m, "timing: { detection: 17s, interval: 700ms }"],
  [/^quorum:\n(?: .*\n)+/m, ""],
  [/^quorum:\n(?: .*\n)+/m, "fence: { type: script, command: [stop-it], wait: always }\n"],
  [/^timing: .*$([^]*?)(?:^emergencyStop: .*\n)?(?=\n?^groups:)/m, "timing: fast$1emergencyStop: stop-service\n"],
  [/^timing: .*$/m, "timing: relaxed\nwatchdog: { device: /dev/watchdog, timeout: 10s }"],
  [/failover1/g, "a-group-with-a-rather-long-name"],
];

/** Runs a command in this process, and returns what it prints. */
async function printed(command: Command, args: string[]): Promise<string> {
  const { log } = console;
  const lines: string[] = [];
  console.log = (text: string) => void lines.push(text);
  try {
    await command.run(args);
  } finally {
    console.log = log;
  }
  return lines.join("\n");
}

/** Runs `use` with each example, and with each changed one that is valid. */
async function eachFile(use: (path: string) => Promise<void>): Promise<number> {
  let count = 0;
  await inDirectory(async (dir) => {
    // The drop-ins of the examples are found beside the file.
    await Deno.symlink(examplePath("plugins"), join(dir, "plugins"));
    for (const name of EXAMPLES) {
      const text = await readExample(name);
      for (const [from, to] of [[/$^/, ""] as const, ...CHANGES]) {
        const path = join(dir, `${count}.yaml`);
        await Deno.writeTextFile(path, text.replace(from, to));
        await use(path);
        count += 1;
      }
    }
  });
  return count;
}

Deno.test("check: its lines fit, for many files", async () => {
  const wide: string[] = [];
  let said = "";
  const count = await eachFile(async (path) => {
    const text = await printed(checkCommand(runFlag), [path, "--verbose"]);
    said += text;
    wide.push(...tooWide(text));
  });
  assert.deepEqual(wide, []);
  assert.ok(count > 30);
  for (
    const word of [
      "warning:",
      "watchdog",
      "Fence script",
      "The tie-breaker does not",
      "The witness prevents",
    ]
  ) {
    assert.ok(said.includes(word), `${word} occurs, so its line was looked at`);
  }
});

Deno.test("explain: its lines fit, for all numbers and words, and for names of a file", async () => {
  const path = examplePath("guide-vip.yaml");
  const about = [
    [],
    ...CODES.flatMap(({ code }) => [[`${code}`], [`${code + 100}`]]),
    ...Object.keys(REASONS).map((word) => [word]),
  ];
  about.push(...["failover1", "awsvip1", "ipw1", "server1"].map((name) => [name, "-c", path]));
  const wide: string[] = [];
  for (const args of about) wide.push(...tooWide(await printed(explain, args)));
  assert.deepEqual(wide, []);
});

Deno.test("simulate: its lines fit, with a fault and without", async () => {
  const path = examplePath("guide-eip.yaml");
  const wide = [
    ...tooWide(await printed(simulate, ["-c", path, "--cut", "server1,server2", "--heal", "40s"])),
    ...tooWide(await printed(simulate, ["-c", path])),
  ];
  assert.deepEqual(wide, []);
});

Deno.test("diff: its lines fit, for files that differ in everything", async () => {
  const wide: string[] = [];
  for (const from of EXAMPLES) {
    for (const to of EXAMPLES) wide.push(...tooWide(await printed(diff, [examplePath(from), examplePath(to)])));
  }
  assert.deepEqual(wide, []);
});

Deno.test("plugin list: its lines fit", async () => {
  const text = await printed(plugin, ["list", "-c", examplePath("vip.yaml")]);
  assert.match(text, /port443/);
  assert.deepEqual(tooWide(text), []);
});

Deno.test("status: its lines fit, whatever the agent reports", async () => {
  const said = "a sentence with so many words that no terminal of a usual width has enough room for it in one line";
  const disk = { lastMs: null, waitingMs: null, slow: null };
  const witness = { name: "votes", reached: false, message: said };
  const votes = { visible: [], held: [], total: 3, majority: 2, quorum: false };
  const seen = {
    cluster: "c",
    server: "server1",
    version: "1",
    view: { me: "server1", groups: [], servers: [], monitors: [], votes, disk, witness, tieBreaker: null },
    witness,
    tieBreakers: [],
    paths: [],
    checks: {},
    stateFolder: said,
    reasons: [{ time: "2026-01-01T00:00:00.000Z", level: "info", text: said }],
  };
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => Response.json(seen));
  try {
    const text = await printed(status, ["--url", `http://127.0.0.1:${server.addr.port}`]);
    assert.equal(text.replace(/\s+/g, " ").split(said).length, 5, "it is there four times");
    assert.deepEqual(tooWide(text), []);
  } finally {
    await server.shutdown();
  }
});
