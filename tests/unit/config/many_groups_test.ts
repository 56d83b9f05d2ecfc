import assert from "node:assert/strict";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { read } from "./fakes.ts";

/** Returns how often the description of `count` groups reads a group. */
async function readsFor(count: number): Promise<number> {
  const groups = Array.from(
    { length: count },
    (_, n) => `  g${n}: { resources: { app${n}: { type: script, start: [a], stop: [b] } } }\n`,
  );
  const servers = [1, 2, 3].map((n) => `server${n}: { interconnect: 10.0.0.${n} }`);
  const config = await read(`cluster: c\nservers: { ${servers.join(", ")} }\ngroups:\n${groups.join("")}`);
  let reads = 0;
  const get = (group, key) => {
    reads += 1;
    return group[key];
  };
  describeTiming({ ...config, groups: config.groups.map((group) => new Proxy(group, { get })) });
  return reads;
}

Deno.test("check: ten times the groups are no more than eleven times the work", async () => {
  const [few, many] = [await readsFor(10), await readsFor(100)];
  assert.ok(many <= 11 * few, `${few} and ${many} reads`);
});
