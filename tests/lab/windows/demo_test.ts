/** The first command of the README, on Windows. Without `--all` only its cluster with a drop-in, to save time. */
import assert from "node:assert/strict";
import { boot, launchDeno } from "./lab/windows.ts";

const only = Deno.env.get("BATON_ALL") === "true" ? [] : ["--only", "eip"];

await boot({ privateFiles: true });

Deno.test("each step of the demo passes under deno.exe", async () => {
  const { code, text } = await launchDeno("task", "demo", "--exit", ...only).ended;
  assert.equal(code, 0, text);
  console.log(`figure: ${/\d+ of \d+ steps passed.*/.exec(text)}`);
});
