/** Each premise can fail: it holds for a correct step, and not for the same step with one fact changed. */
import assert from "node:assert/strict";
import { CheckedWorld } from "./checked_world.ts";
import { clusterOf } from "./kinds.ts";
import { PREMISES } from "./premises.ts";

const PIN = { number: 3, boot: "boot" };
const RECORD = { epoch: 2, generation: 5, current: { a: "va", b: "vb" } };
const ALONE = { ...RECORD, current: { a: "va" } };
const revision = (generation) => ({ edition: { generation } });

/** Returns a step of server `a` in which nothing happens. */
function quietStep() {
  const knowledge = { pins: {}, record: RECORD, generation: 4, changed: 4, phase: "online", frozen: false };
  return {
    spec: { servers: ["a", "b", "c"], witness: false },
    events: [],
    output: { commands: [], reasons: [], heartbeat: { groups: { g: {} } } },
    state: {
      local: { me: "a", nowMs: 100 },
      freeze: { guards: new Map([["g", { is: "armed" }]]) },
      copies: { seen: new Map([["g", { together: [] }]]) },
      editions: { has: 4 },
    },
    group: { name: "g", epoch: 2, lease: {} },
    before: { ...knowledge },
    after: { ...knowledge },
    disk: { pins: { g: { a: PIN } }, data: { g: RECORD }, editions: revision(4) },
    leaseUntilMs: () => 101,
    pinElsewhere: () => 3,
  };
}

const claim = (step) => step.events[0].heartbeat;
const sent = (step) => step.output.heartbeat.groups.g;

function grant(step) {
  const heartbeat = { from: "b", editions: revision(4), groups: { g: { copy: { volume: "vb" } } } };
  step.events.push({ type: "heartbeat", heartbeat });
  step.output.reasons.push({ kind: "granted", group: "g", peer: "b" });
}

function freeze(step) {
  Object.assign(step.after, { frozen: true, pins: { a: PIN } });
}

/** Premise -> what happens in the correct step, and the changes of which each breaks it. */
const CASES = {
  "a pin's counter only grows": [
    (step) => [step.before.pins, step.after.pins] = [{ a: PIN }, { a: { number: 4 } }],
    (step) => step.after.pins = { a: { number: 2 } },
    (step) => step.after.pins = {},
  ],
  "a server sends only pins that it has persisted": [
    (step) => sent(step).pins = { a: PIN },
    (step) => sent(step).pins = { a: { number: 4 } },
  ],
  "a voter refuses a pinned group to all other servers": [
    (step) => (grant(step), step.before.pins = step.after.pins = { b: PIN }),
    (step) => step.before.pins = step.after.pins = { c: PIN },
  ],
  "a pin is confirmed only if it is on another disk or in the witness": [freeze, (step) => step.pinElsewhere = () => 2],
  "a group runs without a lease only under a pin whose confirmation is on disk": [
    freeze,
    (step) => step.disk.pins.g.a = { number: 3 },
    (step) => step.after.pins.a = step.disk.pins.g.a = { number: 4, boot: "off" },
  ],
  "a thawed group has its lease and its dead man's switch again": [
    (step) => step.before.frozen = true,
    (step) => step.leaseUntilMs = () => 100,
    (step) => step.state.freeze.guards.set("g", { is: "arming" }),
  ],
  "a lease is extended only under a restart pin": [
    (step) => [step.group.lease.extension, step.after.pins] = [{}, { a: { number: 1, boot: "restart 9000" } }],
    (step) => step.after.pins = { a: { number: 2 } },
  ],
  "a data record is replaced only by a later one, or loses replicas": [
    (step) => step.after.record = ALONE,
    (step) => step.after.record = { ...RECORD, epoch: 1, generation: 6 },
    (step) => [step.before.record, step.after.record] = [ALONE, RECORD],
    (step) => step.after.record = undefined,
  ],
  "a server sends only data records that it has persisted": [
    (step) => sent(step).data = RECORD,
    (step) => sent(step).data = { ...RECORD, generation: 6 },
  ],
  "writes resume only under a record of the granted epoch that lists no lost replica": [
    (step) => [step.output.commands, step.after.record] = [[{ do: "resume-writes", group: "g" }], ALONE],
    (step) => step.after.record = RECORD,
    (step) => step.group.epoch = 3,
  ],
  "a voter refuses a server that its data record does not list": [
    grant,
    (step) => step.before.record = step.after.record = ALONE,
    (step) => claim(step).groups.g.copy = { volume: "blank", discards: { epoch: 2, generation: 4 } },
  ],
  "the generation of a server's revision only grows": [
    (step) => step.after.generation = 5,
    (step) => step.after.generation = 3,
  ],
  "a server reports only a revision that it has persisted": [
    (step) => step.output.heartbeat.editions = revision(4),
    (step) => step.output.heartbeat.editions = revision(5),
  ],
  "a server claims no group whose latest change it lacks": [
    (step) => step.after.phase = "claiming",
    (step) => step.state.editions.has = 3,
  ],
  "a voter refuses a server that does not know the group's latest change": [
    grant,
    (step) => claim(step).editions = revision(3),
  ],
};

for (const premise of Object.keys(PREMISES)) {
  Deno.test(`premise: ${premise}`, () => {
    const [happen, ...mistakes] = CASES[premise];
    const brokenAfter = (...changes) => {
      const step = quietStep();
      for (const change of changes) change(step);
      return Object.keys(PREMISES).filter((name) => !PREMISES[name](step));
    };
    assert.deepEqual(brokenAfter(happen), []);
    for (const mistake of mistakes) assert.ok(brokenAfter(happen, mistake).includes(premise), String(mistake));
  });
}

Deno.test("premises: the simulated world checks them in the next step of a real engine", () => {
  const world = new CheckedWorld(clusterOf("three", 1), 1);
  world.startAll();
  world.run(4_000);
  const machine = world.machine(world.online("failover1")[0]);
  machine.deliver({ type: "operator", request: { op: "freeze", group: "failover1", note: {}, by: "alice" } });
  world.run(1_000);
  machine.disk = { ...machine.disk, pins: {} };
  assert.throws(() => machine.deliver({ type: "tick" }), /breaks the premise/);
});
