/** Tests the trial of a new configuration, which is rolled back if agents repeatedly fail to start with it. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Trial } from "../../../../core/features/apply/trial.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { sleep } from "../../../kit/wait.ts";

const DIGEST = "d".repeat(64);

Deno.test("trial: a configuration fails after three agents have died with it, and the reason is persisted", () =>
  inDirectory(async (directory) => {
    await Trial.create(directory, DIGEST);
    const open = async () => (await Trial.open(directory, DIGEST))!;
    for (let start = 0; start < 3; start++) assert.equal(await (await open()).begin(), null);
    assert.deepEqual((await (await open()).begin())!.why, { kind: "ended-early", starts: 3, withinMs: 10_000 });
    await (await open()).failed("the port is taken");
    const why = { kind: "failed", message: "the port is taken" };
    assert.deepEqual(await (await open()).begin(), { digest: DIGEST, why });
  }));

Deno.test("trial: a graceful exit of the agent passes it, a forced exit does not", () =>
  inDirectory(async (directory) => {
    await Trial.create(directory, DIGEST);
    await (await Trial.open(directory, DIGEST))!.passIfAgentSurvives(Promise.resolve({ status: 1 }));
    await (await Trial.open(directory, DIGEST))!.passIfAgentSurvives(Promise.resolve({ status: 0 }));
    assert.equal(await Trial.open(directory, DIGEST), null);
  }));

Deno.test("trial: there is none without a record, for another configuration, or with a torn record", () =>
  inDirectory(async (directory) => {
    assert.equal(await Trial.open(directory, DIGEST), null);
    await Trial.create(directory, DIGEST);
    assert.equal(await Trial.open(directory, "another"), null);
    await Deno.writeTextFile(join(directory, "trial.json"), "{");
    assert.equal(await Trial.open(directory, DIGEST), null);
  }));

Deno.test("trial: its record is removed once it has passed, so the next start is not counted", () =>
  inDirectory(async (directory) => {
    await Trial.create(directory, DIGEST);
    const { remove } = Deno;
    Deno.remove = (path) => sleep(20).then(() => remove(path));
    await Trial.pass(directory).finally(() => Deno.remove = remove);
    assert.equal(await Trial.open(directory, DIGEST), null);
  }));
