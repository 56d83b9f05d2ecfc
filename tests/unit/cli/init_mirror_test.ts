/** Tests the mirror disk in the prompts of `baton init` and in the configuration that it writes. */
import assert from "node:assert/strict";
import type { AccountInstance } from "../../../core/aws/account.ts";
import { askMirror, mirrorRemarks, mirrorText } from "../../../core/features/setup/init/mirror.ts";
import type { PlannedServer } from "../../../core/features/setup/init/plan.ts";
import { OptionPrompter } from "../../../core/features/setup/init/prompter.ts";

const server = (name: string, dataVolumes: string[]): PlannedServer => ({
  name,
  instance: { id: `i-${name}`, dataVolumes } as unknown as AccountInstance,
  interconnect: "10.0.0.1",
});
const SERVERS = [server("server1", ["vol-0aa"]), server("server2", ["vol-0bb", "vol-0cc"])];
const ask = (answer: string | undefined, servers = SERVERS) =>
  askMirror(new OptionPrompter(() => answer), servers, () => {});

Deno.test("init: a mirror disk gets one volume of each server, under a stable device name", async () => {
  const mirror = await ask("vol-0aa,vol-0cc");
  assert.deepEqual(mirror, ["vol-0aa", "vol-0cc"]);
  const text = mirrorText({ mirror: mirror!, servers: SERVERS });
  assert.match(text, /^ {8}dataPartition: \/dev\/disk\/by-id\/nvme-Amazon_Elastic_Block_Store_vol0aa # on server1$/m);
  assert.match(text, /^ {10}server2: \{ dataPartition: \S+_vol0cc \}$/m);
  assert.equal(mirrorRemarks({ mirror: mirror!, quorum: { type: "s3", bucket: "votes" } }).length, 1);
  assert.match(mirrorRemarks({ mirror: mirror!, quorum: { type: "none" } }).join("\n"), /witness .*replica/);
});

Deno.test("init: without an answer there is no mirror, and volumes of other servers are refused", async () => {
  assert.equal(await ask(undefined), undefined);
  assert.equal(mirrorText({ servers: SERVERS }), "");
  await assert.rejects(async () => await ask("vol-0bb,vol-0aa"), /vol-0bb is not attached to server1/);
  await assert.rejects(async () => await ask("vol-0aa"), /specify 2 volumes/);
  await assert.rejects(
    async () => await ask("vol-0aa,vol-0bb", [...SERVERS, server("server3", [])]),
    /exactly 2 servers, not 3/,
  );
});
