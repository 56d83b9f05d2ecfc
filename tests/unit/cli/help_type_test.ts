import assert from "node:assert/strict";
import { typeHelp } from "../../../core/cli/help_type.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Returns the description of the default times for each kind of plugin of this type. */
async function timesOf(type: string): Promise<string[]> {
  const text = await typeHelp(type, "cluster.yaml");
  return (text ?? "").split("\n\n").flatMap((part) => /^Defaults: (.*)\.$/.exec(part.replace(/\n/g, " "))?.[1] ?? []);
}

Deno.test("help of a type: its times are listed under their keys in cluster.yaml", async () => {
  assert.deepEqual(await timesOf("aws-vip"), [
    "activation.timeout 60 s, deactivation.timeout 10 s, activation.retries 3",
    "interval 30 s, timeout 20 s, retries 1, startDelay 0 ms, timing active",
  ]);
});

Deno.test("help of a type: the times of a quorum type follow the cluster's timing, and a witness has no interval", async (t) => {
  for (const type of ["ping", "s3", "dynamodb", "etcd"]) {
    await wording(t, (await timesOf(type)).map((times) => `${type}: ${times}`));
  }
});
