/** Each lab ends with a usage error for a name that it does not know or would ignore, before it starts anything. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const REFUSALS = {
  "network --only=explode": /no fault "explode"/,
  "network --only=kills --faults=1": /exclude each other/,
  "mirror --only=move,explode": /no fault explode/,
  "mirror --table --only=explode": /exclude each other/,
  "mirror --vote=coin": /--vote is/,
  "services --events=explode": /no "explode"/,
  "shapes --events=explode": /no "explode"/,
  "shapes --sabotages --only=explode": /excludes --only/,
  "campaign --replay=explode": /"explode" must look like/,
  "campaign --replay=explode --shrink=1": /exclude each other/,
  "route --type=explode": /Unknown type "explode"/,
  "scorecard --render --table=explode": /no "explode"/,
};

for (const [line, message] of Object.entries(REFUSALS)) {
  Deno.test(`tests/lab/${line} is refused`, async () => {
    const [lab, ...options] = line.split(" ");
    const main = fileURLToPath(new URL(`../lab/${lab}/main.ts`, import.meta.url));
    // Without the permission to run programs or write files, a lab that accepts the name can't start.
    const args = [
      "run",
      "--allow-read",
      "--allow-env",
      "--allow-sys",
      "--allow-net=127.0.0.1",
      "--no-prompt",
      "--no-check",
      main,
      ...options,
    ];
    const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, signal: AbortSignal.timeout(120_000) })
      .output();
    assert.match(new TextDecoder().decode(stderr), message);
    assert.equal(code, 2);
  });
}
