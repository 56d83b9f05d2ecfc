import assert from "node:assert/strict";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { stopLoadWarnings } from "../../../core/config/stop_load.ts";
import { read, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function file(groups: number, timing: string): string {
  const entries = Array.from(
    { length: groups },
    (_, i) =>
      `g${i + 1}: { servers: [server2, server1], resources: { app${i + 1}: { type: script, start: [a], stop: [b] } } }`,
  );
  return yaml({ groups: `timing: ${timing}\ngroups: { ${entries.join(", ")} }` });
}

/** The warnings that a server has more stop commands than fit into the stop time. */
const stopWarnings = ({ warnings }) => warnings.filter((text) => /^timing: .*\d+ stop commands/.test(text));

Deno.test("check compares a server's stop commands with the stop time, and suggests a sufficient detection time", async (t) => {
  const manyGroups = await read(file(20, "fast"));
  await wording(t, stopWarnings(manyGroups));
  await wording(t, describeTiming(manyGroups).filter((line) => line.includes("20 stop commands")));
  // The suggested detection time is enough, and a shorter one is not.
  assert.deepEqual(stopWarnings(await read(file(20, "{ detection: 6s }"))), []);
  assert.match(stopWarnings(await read(file(20, "{ detection: 5s }"))).join(), /detection: 6s/);
});

Deno.test("few groups, or a longer timing, cause no warning", async () => {
  for (const [groups, timing] of [[12, "fast"], [34, "standard"]] as const) {
    assert.deepEqual(stopWarnings(await read(file(groups, timing))), [], `${groups} at ${timing}`);
  }
  assert.match(stopWarnings(await read(file(13, "fast"))).join(), /server1 .* 13 stop commands for 13 groups/);
  assert.match(stopWarnings(await read(file(35, "standard"))).join(), /35 stop commands/);
});

Deno.test("the longest detection time is suggested if it is enough; otherwise only more servers help", async (t) => {
  const { timing: _, ...config } = await read(file(1, "fast"));
  const [group] = config.groups;
  const advice = (commands: number) => {
    const resources = Array.from({ length: commands }, () => group!.resources[0]!);
    const fast = { detectionMs: 3_000, intervalMs: 250, leaseMs: 1_200, pauseMs: 300, stopMs: 1_000 };
    return stopLoadWarnings({ ...config, timing: fast, groups: [{ ...group!, resources }] })[0];
  };
  await wording(t, advice(2_059)!);
  await wording(t, advice(2_060)!);
});
