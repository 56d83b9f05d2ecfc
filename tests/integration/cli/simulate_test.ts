import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { UsageError } from "../../../core/cli/command.ts";
import { simulated, simulateOptions } from "../../../core/features/whatif/command.ts";
import { styleFor } from "../../../core/base/style.ts";
import { inDirectory } from "../../kit/directory.ts";
import { withoutMirror } from "../../unit/config/examples.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const VIP = fileURLToPath(new URL("../../../examples/guide-vip.yaml", import.meta.url));

async function simulate(args: string[], path = VIP) {
  const argv = ["-c", path, ...args];
  return await simulated(argv, simulateOptions(argv), styleFor(false));
}

/** Runs `use` with a copy of the example configuration that has these replacements. */
function withFile(change: [string | RegExp, string][], use: (path: string) => Promise<void>): Promise<void> {
  return inDirectory(async (dir) => {
    const path = join(dir, "cluster.yaml");
    const text = withoutMirror(await Deno.readTextFile(VIP));
    await Deno.writeTextFile(path, change.reduce((text, [from, to]) => text.replace(from, to), text));
    await use(path);
  });
}

Deno.test("a crash that is survived exits with 0, and a link cut that causes split brain with 1", async () => {
  const crash = await simulate(["--crash", "server1"]);
  assert.equal(crash.status, 0);
  assert.match(crash.text, /^ {2}outage: 55 s$/m);
  assert.match(crash.text, /^ {2}split brain: never$/m);
  const cut = await simulate(["--cut", "server1,server2"]);
  assert.equal(cut.status, 1);
  assert.match(cut.text, /split brain: for [\d.]+ m?s \([^)]*tie-breaker/);
  assert.match(
    cut.text,
    /^advice:\s+.*vip\.yaml:\d+:\s+quorum:\s[^]*with\s+a\s+witness\s+\([^)]*\)\.[^:]*:\s+no\s+outage,\s+no\s+split\s+brain/m,
  );
});

Deno.test("a one-way cut affects one direction, and --at and --after set its time", async () => {
  const { text } = await simulate([
    "--cut",
    "server1>server2",
    "--at",
    "5s",
    "--kill=server2",
    "--after",
    "2s",
    "--stop",
    "failover1",
  ]);
  assert.match(
    text,
    /^packets from server1 to server2 are lost, 5 s later the agent on server2 is\s+killed,\s+2 s later operator stops/,
  );
  assert.match(text, /^ +7\.000 +operator stops failover1\.$/m);
});

Deno.test("a zone's servers come from the aws-az monitors, or else must be named", async () => {
  assert.match((await simulate(["--az", "ap-northeast-1a"])).text, /outage: 55 s/);
  await assert.rejects(simulate(["--az", "a"]), (error: Error) => {
    assert.ok(error instanceof UsageError);
    assert.match(error.message, /ap-northeast-1a \(server1\) and ap-northeast-1b \(server2\)/);
    return true;
  });
  const both = await simulate(["--servers", "server1,server2", "--heal", "20s"]);
  assert.match(both.text, /server1 and server2 lose power/);
  assert.equal(both.status, 0);
});

Deno.test("an invalid scenario is rejected with the valid alternatives", async (t) => {
  const refused = [
    ["--crash", "server3"],
    ["--move", "failover9=server2"],
    ["--monitor", "ipw1@server1=red"],
    ["--monitor", "ipw1=error"],
    ["--cut", "server1,server1"],
    ["--cut", "server1"],
    ["--pause", "server1=soon"],
    ["--witness-outage"],
    ["--fence-fails"],
    ["--heal", "5s"],
    ["--crash", "server1", "--for", "1s", "--at", "2s", "--kill", "server2"],
    ["--seed", "1.5"],
  ];
  const lines: string[] = [];
  for (const args of refused) {
    await assert.rejects(simulate(args), (error: Error) => {
      assert.ok(error instanceof UsageError, `${args.join(" ")}: ${error.stack}`);
      lines.push(`${args.join(" ")}: ${error.message}`);
      return true;
    });
  }
  await wording(t, lines);
  assert.throws(() => simulateOptions(["--crsh", "server1"]), /did you mean --crash/);
});

Deno.test("the JSON output has the times, the configuration line, and the result of the advised change", async () => {
  await withFile([[/^quorum:[^]*?\n\n/m, ""]], async (path) => {
    const { text, status } = await simulate(["--crash", "server1", "--json", "--trace"], path);
    assert.equal(status, 1);
    const [question] = JSON.parse(text).questions;
    assert.equal(question.groups[0].down, true);
    assert.ok(question.trace.length > 0);
    const lines = (await Deno.readTextFile(path)).split("\n");
    const [advice] = question.advice;
    assert.match(lines[advice.line - 1]!, /^servers:/, "where quorum would stand");
    assert.deepEqual(advice.keyPath, ["quorum"]);
    const witness = advice.tried.find(({ label }: { label: string }) => label.startsWith("with a witness"));
    assert.ok(witness.groups[0].outageMs > 8_000 && witness.groups[0].outageMs < 12_000);
  });
});

Deno.test("the simulation outlasts a long stopTime", () =>
  withFile([[/^ {2}failover1:.*$/m, "$&\n    stopTime: 2m"]], async (path) => {
    assert.equal((await simulate(["--crash", "server1"], path)).status, 0);
  }));

Deno.test("slower resources make the outage longer", async () => {
  const text = (await simulate(["--crash", "server1", "--activation", "30s"])).text;
  assert.match(text, /outage: 115 s/, "the detection and stop times, the mirror and the address");
});

Deno.test("without a fault, each standard scenario has its result", async () => {
  const { text, status } = await simulate([]);
  assert.equal(status, 1);
  assert.match(
    text,
    /^server1 loses power\n {2}outage: 55 s; split brain: never; active afterwards: server2\n/,
  );
  assert.match(
    text,
    /^zone ap-northeast-1b loses power\n {2}outage: none; split brain: never; active afterwards: server1$/m,
  );
});

Deno.test("the wait after the death of an agent is explained only if an agent is killed", async () => {
  assert.match((await simulate(["--kill", "server1"])).text, /For a killed agent/);
  assert.doesNotMatch((await simulate(["--crash", "server1"])).text, /For a killed agent/);
});
