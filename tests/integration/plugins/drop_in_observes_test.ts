/** A drop-in's `observes` reaches the configuration through a real host process. */
import assert from "node:assert/strict";
import { observedBy } from "../../../core/config/coverage.ts";
import { inDirectory } from "../../kit/directory.ts";
import { load } from "./drop_in_script.ts";

function subjectOf(type, observes) {
  return inDirectory(async (directory) => {
    const declared = JSON.stringify({ kind: "monitor", description: "Checks.", options: {}, observes });
    const source = `export default { ...${declared}, check: () => ({ status: "normal" }) };`;
    const { monitors: [monitor] } = await load(directory, { [`${type}.js`]: source }, `{ type: ${type} }`);
    return observedBy(monitor).subject;
  });
}

Deno.test("observes: a drop-in's declaration overrides its name", async () => {
  assert.equal(await subjectOf("aws-queue", "port"), "port");
});

Deno.test("observes: a drop-in without a declaration keeps the meaning of its name", async () => {
  assert.equal(await subjectOf("aws-queue"), "infrastructure");
  assert.equal(await subjectOf("queue"), "service");
});

Deno.test("observes: an unknown subject is rejected with the valid ones", async () => {
  await assert.rejects(subjectOf("queue", "prot"), /observes.*prot.*port/s);
});
