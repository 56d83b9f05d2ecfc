/** The mechanism that moves all cloud addresses, as the agent sees it. */
import assert from "node:assert/strict";
import { delay } from "../../../core/base/deadline.ts";
import { Fault } from "../../../core/base/fault.ts";
import { pointHere, staysInCloud } from "../../../plugins/lib/cloud_address.ts";

const throttled = () => Promise.reject(new Fault(5, "throttled", { symptom: "throttled", uncertain: true }));
const denied = () => Promise.reject(new Fault(5, "denied", { symptom: "access-denied" }));
const [yes, no, accepted] = [() => Promise.resolve(true), () => Promise.resolve(false), () => Promise.resolve()];
const hangs = (signal) =>
  new Promise((_, reject) => {
    const fail = () => reject(new Fault(6, "silent", { symptom: "endpoint-silent", uncertain: true }));
    if (signal.aborted) fail();
    signal.addEventListener("abort", fail);
  });
const slowly = (answer) => (signal) => delay(400, signal).then(answer);
const log = { debug() {}, info() {}, warn() {} };

/** Plays the answers in order, and returns the calls and reports. */
async function play(leadsHere, answers, { isRepair, isHintOld, readsFirst, ...more } = {}) {
  const events = [];
  const call = (name) => (signal) => {
    events.push(name);
    return answers.shift()(signal);
  };
  const cloudAddress = {
    leadsHere,
    isHintOld,
    report: (kind) => events.push(kind),
    ready: () => events.push("ready"),
    failed: ({ symptom }) => events.at(-1) === symptom || events.push(symptom),
  };
  await pointHere(
    { signal: new AbortController().signal, log, memory: new Map(), cloudAddress, ...more },
    { what: "it", api: "EC2", isRepair, readsFirst, point: call("POINT"), read: call("READ") },
  ).catch(({ message }) => events.push(`throws ${message}`));
  return events.join(" ");
}

Deno.test("an address that last led here is not changed, and needs no answer", async () => {
  assert.equal(await play(true, [yes]), "ready READ confirmed");
  assert.equal(await play(true, [throttled]), "ready READ");
  assert.equal(await play(true, [], { isKept: true }), "");
});

Deno.test("AWS's answer overrules the hint", async () => {
  assert.equal(await play(true, [no, accepted, yes]), "ready READ elsewhere POINT accepted READ confirmed");
  assert.equal(await play(true, [denied]), "ready READ access-denied throws denied");
});

Deno.test("a start with an old hint sends the change as a precaution, but only if its read takes long", async () => {
  const start = (...answers) => play(true, answers, { isHintOld: true });
  assert.equal(await start(yes), "ready READ confirmed");
  assert.equal(await start(denied), "ready READ access-denied throws denied");
  assert.equal(await start(throttled, accepted, throttled), "ready READ POINT accepted READ");
  assert.equal(await start(slowly(yes), denied), "ready READ POINT confirmed");
  // That read may be older than the change.
  assert.equal(await start(slowly(no), accepted, yes), "ready READ POINT accepted READ confirmed");
  assert.equal(
    await start(throttled, throttled, no, accepted, yes),
    "ready READ POINT throttled READ elsewhere POINT accepted READ confirmed",
  );
});

Deno.test("a change that begins with a read is a precaution only after a read has failed", async () => {
  const start = (...answers) => play(true, answers, { isHintOld: true, readsFirst: true });
  assert.deepEqual(await Promise.all([start(slowly(yes)), start(hangs), start(throttled, accepted, yes)]), [
    "ready READ confirmed",
    "ready READ",
    "ready READ POINT accepted READ confirmed",
  ]);
});

Deno.test("a precaution that hangs is reported, and does not hide what a slow read shows", async () => {
  const start = (...answers) => play(true, answers, { isHintOld: true });
  assert.deepEqual(await Promise.all([start(hangs, hangs, hangs), start(slowly(no), hangs, denied)]), [
    "ready READ POINT endpoint-silent READ",
    "ready READ POINT endpoint-silent elsewhere POINT access-denied throws denied",
  ]);
});

Deno.test("an accepted change needs no read, an unanswered one is repeated, and a refused one is not", async () => {
  assert.equal(await play(false, [accepted, throttled]), "POINT accepted READ");
  assert.equal(await play(false, [throttled, yes]), "POINT throttled READ confirmed");
  assert.equal(
    await play(false, [throttled, throttled, accepted, yes]),
    "POINT throttled READ throttled POINT accepted READ confirmed",
  );
  assert.equal(await play(false, [denied]), "POINT access-denied throws denied");
});

Deno.test("a repair sends the change despite the hint, and then does not wait for AWS", async () => {
  assert.equal(await play(true, [accepted, throttled], { isRepair: true }), "POINT accepted READ");
  assert.equal(await play(true, [throttled], { isRepair: true }), "POINT throttled");
});

Deno.test("a stop leaves an address in AWS if this server may need it again, or AWS is silent", () => {
  const staying = (cloudAddress) =>
    ["recover", "sweep", "stop", "move", "emergency-stop"].filter((reason) => staysInCloud({ reason, cloudAddress }));
  assert.deepEqual(staying({ leadsHere: false, isSilent: false }), ["recover"]);
  assert.deepEqual(staying({ leadsHere: true, isSilent: true }), ["recover", "sweep"]);
  assert.deepEqual(staying({ leadsHere: false, isSilent: true }), ["recover", "sweep", "stop", "move"]);
});
