import assert from "node:assert/strict";
import { failureSummaries } from "../../../core/config/failure_summary.ts";
import { exampleLoader } from "./examples.ts";
import { fromText } from "./from_text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const TWO = "servers: { a: 10.0.1.10, b: 10.0.2.10 }";
const WITNESS = "quorum: { witness: { type: s3, bucket: votes } }";
const SERVICE = "db: { type: service, service: db }";
const CHECKED = "db: { type: service, service: db, check: { type: tcp, port: 80, interval: 1s, timeout: 2s } }";
const SCRIPT = "app: { type: script, start: [a], stop: [b] }";

async function summary({ resources = CHECKED, keys = "", top = `${TWO}\n${WITNESS}`, isWindows = false }) {
  const text = `cluster: c\n${top}\ngroups: { g: { ${keys} resources: { ${resources} } } }`;
  return failureSummaries(await fromText(text, exampleLoader), isWindows).get("g");
}

Deno.test("failure summary: a checked service restarts, fails over and pauses", async (t) => {
  await wording(t, Object.entries(await summary({})).map(([failure, text]) => `${failure}: ${text}`));
});

Deno.test("failure summary: only a monitor of the service detects its crash", async (t) => {
  const { crash: unwatched } = await summary({ resources: SCRIPT });
  assert.equal((await summary({ resources: "vip: { type: aws-vip, ip: 10.1.0.20 }" })).crash, unwatched);
  await wording(t, [`script: ${unwatched}`, `service: ${(await summary({ resources: SERVICE })).crash}`]);
});

Deno.test("failure summary: it promises no failover that the cluster would not perform", async (t) => {
  const cases = [{ top: TWO }, { keys: "failover: manual," }, { keys: "servers: [a]," }, {
    top: "servers: { a: 10.0.1.10 }",
  }];
  for (const parts of cases) {
    const found = await summary(parts);
    await wording(t, `${JSON.stringify(parts)}: ${found.powerLoss}`);
    assert.doesNotMatch(found.networkOutage, /takes over/);
    if (parts.top !== TWO) assert.doesNotMatch(found.crash, /failover/);
  }
});

Deno.test("failure summary: a stop time and a fence delay the failover", async (t) => {
  const slow = await summary({ resources: SCRIPT, keys: "stopTime: 20s," });
  await wording(t, slow.networkOutage);
  assert.match(slow.powerLoss, /^failover after 30\.\d+ s$/);
  const fenced = await summary({ top: `${TWO}\nfence: { type: script, command: [off] }` });
  await wording(t, fenced.powerLoss);
});

Deno.test("failure summary: it promises no pause for a script, or on Windows", async () => {
  assert.match((await summary({ resources: SCRIPT })).networkOutage, /, then is stopped;/);
  assert.doesNotMatch((await summary({ isWindows: true })).networkOutage, /paused/);
});

Deno.test("failure summary: the time for a hang includes the stop", async (t) => {
  const hang = async (check, keys = "", more = {}) => {
    const resources = `db: { type: service, service: db, ${keys} check: { type: postgresql, retries: 1, ${check} } }`;
    return (await summary({ resources, ...more })).hang;
  };
  const seconds = async (...parts) => (await hang(...parts)).match(/[\d.]+(?= s)/g)?.map(Number);
  const quick = "interval: 1s, timeout: 3500ms";
  assert.deepEqual(await seconds(quick), [17, 18, 10]);
  assert.deepEqual(await seconds(quick, "deactivation: { killAfter: 2s },"), [9, 10, 2]);
  assert.deepEqual(await seconds(quick, "deactivation: { timeout: 40s },"), [48, 40]);
  assert.deepEqual(await seconds("interval: 8s, requestTimeout: 2s"), [20, 28, 10]);
  assert.equal(await seconds(`${quick}, recovery: { onTimeout: warn }`), undefined);
  assert.deepEqual(await seconds(quick, "", { isWindows: true }), [17, 18, 10]);
  await wording(t, [
    await hang(quick),
    await hang(`${quick}, recovery: { reactivations: 0 }`),
    await hang(quick, "deactivation: { timeout: 120s },"),
  ]);
});
