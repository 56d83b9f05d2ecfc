import assert from "node:assert/strict";
import { failureSummaries } from "../../../core/config/failure_summary.ts";
import { exampleLoader } from "./examples.ts";
import { fromText } from "./from_text.ts";

const TWO = "servers: { a: 10.0.1.10, b: 10.0.2.10 }";
const WITNESS = "quorum: { witness: { type: s3, bucket: votes } }";
const SERVICE = "db: { type: service, service: db }";
const CHECKED = "db: { type: service, service: db, check: { type: tcp, port: 80, interval: 1s, timeout: 2s } }";
const SCRIPT = "app: { type: script, start: [a], stop: [b] }";

async function summary({ resources = CHECKED, keys = "", top = `${TWO}\n${WITNESS}`, isWindows = false }) {
  const text = `cluster: c\n${top}\ngroups: { g: { ${keys} resources: { ${resources} } } }`;
  return failureSummaries(await fromText(text, exampleLoader), isWindows).get("g");
}

Deno.test("failure summary: a checked service restarts, fails over and pauses", async () => {
  assert.deepEqual(await summary({}), {
    crash: "a restart; if that fails, failover within 8 s of the crash (14 s if the service hangs)",
    powerLoss: "failover after 10 s",
    networkOutage:
      "the group runs for 6.1 s without quorum, then is paused for up to 60 s; a standby with quorum takes over after 10 s",
  });
});

Deno.test("failure summary: only a monitor of the service detects its crash", async () => {
  const unwatched = "not detected by this group's monitors; add a monitor for the service";
  assert.equal((await summary({ resources: SCRIPT })).crash, unwatched);
  assert.equal((await summary({ resources: "vip: { type: aws-vip, ip: 10.1.0.20 }" })).crash, unwatched);
  assert.match(
    (await summary({ resources: SERVICE })).crash,
    /^detected within 1 s by dbw; .*restart.*; if that fails, failover$/,
  );
});

Deno.test("failure summary: it promises no failover that the cluster would not perform", async () => {
  const cases = [
    [{ top: TWO }, "the group can't fail over, because the standby has no quorum"],
    [{ keys: "failover: manual," }, "the group is down until an operator starts it (`failover: manual`)"],
    [{ keys: "servers: [a]," }, "the group has no standby, and is down until that server returns"],
    [{ top: "servers: { a: 10.0.1.10 }" }, "the group has no standby, and is down until that server returns"],
  ];
  for (const [parts, powerLoss] of cases) {
    const found = await summary(parts);
    assert.equal(found.powerLoss, powerLoss);
    assert.doesNotMatch(found.networkOutage, /takes over/);
    if (parts.top !== TWO) assert.doesNotMatch(found.crash, /failover/);
  }
});

Deno.test("failure summary: a stop time and a fence delay the failover", async () => {
  const slow = await summary({ resources: SCRIPT, keys: "stopTime: 20s," });
  assert.match(slow.networkOutage, /then gets 20 s to stop; a standby with quorum takes over after 30\.\d+ s$/);
  assert.match(slow.powerLoss, /^failover after 30\.\d+ s$/);
  const fenced = await summary({ top: `${TWO}\nfence: { type: script, command: [off] }` });
  assert.equal(fenced.powerLoss, "failover after 10 s, but only once fencing confirms that the server is off");
});

Deno.test("failure summary: it promises no pause for a script, or on Windows", async () => {
  assert.match((await summary({ resources: SCRIPT })).networkOutage, /, then is stopped;/);
  assert.doesNotMatch((await summary({ isWindows: true })).networkOutage, /paused/);
});
