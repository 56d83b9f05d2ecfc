import assert from "node:assert/strict";
import { typeHelp } from "../../../core/cli/help_type.ts";

/** The description of the times of each kind of the type. */
async function timesOf(type: string): Promise<string[]> {
  const text = await typeHelp(type, "cluster.yaml");
  return (text ?? "").split("\n\n").flatMap((part) => /^Defaults: (.*)\.$/.exec(part.replace(/\n/g, " "))?.[1] ?? []);
}

Deno.test("help of a type: its times stand under the keys that cluster.yaml has for them", async () => {
  assert.deepEqual(await timesOf("aws-vip"), [
    "activation.timeout 60 s, deactivation.timeout 10 s, activation.retries 3",
    "interval 30 s, timeout 20 s, retries 1, startDelay 0 ms, timing active",
  ]);
});

Deno.test("help of a type: what is asked for a vote keeps to the timing, and a witness has no interval", async () => {
  assert.deepEqual(await timesOf("ping"), [
    "interval equals the heartbeat interval, but at most 5 s; timeout equals the heartbeat interval, but at most 3 s",
  ]);
  for (const type of ["s3", "dynamodb", "etcd"]) {
    assert.deepEqual(await timesOf(type), ["timeout is a quarter of the lease time, but at most 3 s"], type);
  }
});
