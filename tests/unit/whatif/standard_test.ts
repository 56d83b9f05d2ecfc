import assert from "node:assert/strict";
import { nameOf } from "../../../core/features/whatif/model/scenario.ts";
import { MAX_FULLY_SIMULATED, simulatedServers, standardFaults } from "../../../core/features/whatif/model/standard.ts";
import { specOf } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function names(kind: Parameters<typeof specOf>[0], zones = new Map<string, string[]>()): string[] {
  return standardFaults(specOf(kind), zones).map((faults) =>
    nameOf({ faults: faults.map((fault) => ({ atMs: 0, fault })) })
  );
}

Deno.test("the standard faults cover every server, link and zone, the third vote alone and with a link, and a stalled active server", async (t) => {
  await wording(t, names("two-and-tie-breaker", new Map([["a", ["server1"]], ["b", ["server2"]]])));
  assert.ok(names("two-and-witness").includes("witness is down, link server1 - server2 is cut"));
  assert.equal(names("three").filter((name) => name.startsWith("link")).length, 3);
});

Deno.test("in a large cluster, faults are simulated only for the first servers and for those that groups prefer", () => {
  const servers = Array.from({ length: 12 }, (_, index) => `server${index + 1}`);
  const spec = { ...specOf("three"), servers };
  const groups = spec.groups.map((group) => ({ ...group, servers: ["server9", "server2"] }));
  const asked = simulatedServers({ ...spec, groups });
  assert.deepEqual(asked, ["server1", "server2", "server9"]);
  assert.deepEqual(
    simulatedServers({ ...spec, servers: servers.slice(0, MAX_FULLY_SIMULATED) }),
    servers.slice(0, MAX_FULLY_SIMULATED),
  );
});
