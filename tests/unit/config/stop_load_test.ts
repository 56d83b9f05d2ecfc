import assert from "node:assert/strict";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { stopLoadWarnings } from "../../../core/config/stop_load.ts";
import { read, yaml } from "./fakes.ts";

function file(groups: number, timing: string): string {
  const entries = Array.from(
    { length: groups },
    (_, i) =>
      `g${i + 1}: { servers: [server2, server1], resources: { app${i + 1}: { type: script, start: [a], stop: [b] } } }`,
  );
  return yaml({ groups: `timing: ${timing}\ngroups: { ${entries.join(", ")} }` });
}

Deno.test("check counts what one server may have to stop against the stop time, and says which detection time would do", async () => {
  const crowded = await read(file(20, "fast"));
  const [warning] = crowded.warnings.filter((text) => text.includes("might not stop its groups"));
  assert.match(
    warning ?? "none",
    /^timing: if server1 loses quorum, it might not stop its groups in time\. It may have to run 20 stop commands for 20 groups within 642 ms after its lease \(permission to run\) expires\. That leaves 32 ms per command, .* needs about 50 ms\..*detection: 6s \}/,
  );
  assert.ok(
    describeTiming(crowded).includes(
      "stop commands after a loss of quorum: server1 may have to stop its resources with 20 stop commands for " +
        "20 groups. Launching the commands takes about 1 s on a busy machine (50 ms each). `timing.stop` leaves " +
        "642 ms for them, which is enough to launch 12 commands",
    ),
  );
  // What is asked for is enough.
  assert.deepEqual(
    (await read(file(20, "{ detection: 6s }"))).warnings.filter((text) => text.includes("might not stop its groups")),
    [],
  );
  assert.match((await read(file(20, "{ detection: 5s }"))).warnings.join(), /might not stop its groups.*detection: 6s/);
});

Deno.test("few groups, or a longer timing, are no news", async () => {
  for (const [groups, timing] of [[12, "fast"], [34, "standard"]] as const) {
    const { warnings } = await read(file(groups, timing));
    assert.deepEqual(
      warnings.filter((text) => text.includes("might not stop its groups")),
      [],
      `${groups} at ${timing}`,
    );
  }
  assert.match(
    (await read(file(13, "fast"))).warnings.join(),
    /if server1 loses quorum, .* 13 stop commands for 13 groups/,
  );
  assert.match((await read(file(35, "standard"))).warnings.join(), /might not stop its groups/);
});

Deno.test("the longest detection time is advised where it does, and none where it does not: only more servers help", async () => {
  const { timing: _, ...config } = await read(file(1, "fast"));
  const [group] = config.groups;
  const advice = (commands: number) => {
    const resources = Array.from({ length: commands }, () => group!.resources[0]!);
    const fast = { detectionMs: 3_000, intervalMs: 250, leaseMs: 1_200, pauseMs: 300, stopMs: 1_000 };
    return stopLoadWarnings({ ...config, timing: fast, groups: [{ ...group!, resources }] })[0];
  };
  assert.match(
    advice(2_059)!,
    /\. To fix this, set timing: \{ detection: 600s \}, or spread the groups over more servers$/,
  );
  assert.match(
    advice(2_060)!,
    /The server that takes over would have just as many groups to stop\. To fix this, spread the groups over more servers$/,
  );
});
