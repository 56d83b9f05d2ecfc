import assert from "node:assert/strict";
import { buildExecutable, type Built } from "./executable.ts";
import { failOver } from "./failover.ts";
import { describeMemory } from "./memory.ts";

/** Resident memory above this is a fault of the bundle or a leak, in megabytes. */
const MAX_AWS_MB = 220;

let built: Built;

Deno.test.beforeAll(async () => {
  built = await buildExecutable();
});

Deno.test.afterAll(async () => {
  await built?.remove();
});

for (const kind of ["vip", "eip"] as const) {
  Deno.test(`${kind}: the group fails over between two copies of the executable`, async () => {
    const { took, memory: [activeServer, standby] } = await failOver(kind, built.path);
    for (const [what, ms] of took) console.log(`${kind}: ${what}: ${Math.round(ms)} ms`);
    console.log(
      `${kind}: with AWS resources: carrier ${describeMemory(activeServer)}; standby ${describeMemory(standby)}`,
    );
    assert.equal(took.size, kind === "eip" ? 6 : 5);
    assert.ok(activeServer.rssMb < MAX_AWS_MB && standby.rssMb < MAX_AWS_MB);
  });
}
