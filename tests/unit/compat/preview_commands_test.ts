/** Tests compatibility with the command options and JSON output of the preview release. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { simulated, simulateOptions } from "../../../core/features/whatif/command.ts";
import { styleFor } from "../../../core/base/style.ts";
import { currentCode, withPreviewCodes } from "../../../core/compat/journal.ts";
import { REASONS } from "../../../core/explain/reasons.ts";

const FILE = fileURLToPath(new URL("../../../examples/guide-vip.yaml", import.meta.url));

async function simulate(commandLine: string) {
  const argv = ["-c", FILE, "--json", ...commandLine.split(" ")];
  return JSON.parse((await simulated(argv, simulateOptions(argv), styleFor(false))).text).questions[0];
}

Deno.test("preview: simulate accepts the old options, and answers with the old field names", async () => {
  const old = await simulate("--freeze=server2=1s --device all --isolate server1 --story");
  const today = await simulate("--hang=server2=1s --third-vote all --isolate server1 --trace");
  assert.deepEqual(old.groups, today.groups);
  assert.deepEqual(old.faults.map(({ fault }) => fault.kind), ["freeze", "device", "isolate"]);
  assert.deepEqual(today.faults.map(({ fault }) => fault.kind), ["hang", "tie-breaker", "isolate"]);
  assert.ok(old.story.some(({ code }) => code === "permit-lost"));
  assert.deepEqual(old.story.map(({ code }) => currentCode(code)), today.trace.map(({ code }) => code));
  assert.equal(today.story, undefined);
  const [wait] = today.groups[0].waits;
  assert.equal(wait.text, wait.why.text);
});

Deno.test("preview: its journal codes are still explained", () => {
  assert.equal(withPreviewCodes(REASONS)["both-active"], REASONS["dual-active"]);
  assert.deepEqual(["fenced", "claim", "constructor"].map(currentCode), ["emergency-stopped", "claim", "constructor"]);
});
