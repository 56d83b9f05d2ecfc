/** A name that a lab does not know must be an error: tests are not type-checked, so it could disable a fault unseen. */
import assert from "node:assert/strict";
import { DOUBLE_FAULTS, SINGLE_FAULTS } from "../../lab/mirror/faults.ts";
import { PAUSE_FAULTS } from "../../lab/mirror/pauses.ts";
import { REPAIRS } from "../../lab/mirror/repairs.ts";
import { FAULTS, OUTCOMES } from "../../lab/network/faults.ts";
import { KINDS } from "../../lab/network/kinds.ts";
import { FaultInjector } from "../../lab/network/random_faults/injector.ts";
import { faultOf, select } from "../../lab/network/selection.ts";
import { trial } from "../../lab/network/trial.ts";
import { API_FAULTS } from "../../lab/shapes/api_faults.ts";
import { SHAPES } from "../../lab/shapes/catalogue.ts";
import { EXCEPTIONS } from "../../lab/shapes/exceptions.ts";
import { EVENTS } from "../../lab/shapes/matrix.ts";
import { ONLY_ON, OUTAGE_MS, UNDO, VERBS } from "../../lab/shapes/plan.ts";
import { commandOf, Steps } from "../../lab/shapes/steps.ts";

Deno.test("network lab: --only selects a cluster, faults or the kills, and never nothing", () => {
  const sizes = (
    only,
  ) => [select(only).faults.map(({ cluster, names }) => `${cluster} ${names.length}`), select(only).hasKills];
  assert.deepEqual(sizes("kills"), [[], true]);
  assert.deepEqual(sizes("witness dead"), [["witness 2"], false]);
  assert.deepEqual(sizes("power loss"), [KINDS.map((kind) => `${kind} 1`), false]);
  assert.deepEqual(select("baton 2").faults, [select(undefined).faults[1]]);
  assert.ok(select(undefined).hasKills);
  for (const only of ["power lost", "baton", ""]) assert.throws(() => select(only), /there is no fault/);
});

Deno.test("network lab: each listed fault has a name of its own, known clusters and a known outcome", () => {
  assert.equal(new Set(FAULTS.map(({ name }) => name)).size, FAULTS.length);
  for (const { name, clusters, expected } of FAULTS) {
    assert.ok(
      clusters.length > 0 && clusters.every((kind) => KINDS.includes(kind) && OUTCOMES.includes(expected(kind))),
      name,
    );
  }
});

Deno.test("network lab: an unknown fault, outcome or kind of random fault is refused", async () => {
  assert.throws(() => faultOf("three", "witness dead"), /has no fault "witness dead"/);
  await assert.rejects(trial({}, { expected: () => "fails over" }), /no outcome "fails over"/);
  await assert.rejects(new FaultInjector({}).strike({ kind: "freeze", fromMs: 0 }, {}, 0), /no fault "freeze"/);
});

Deno.test("mirror lab: no fault hides another of the same name", () => {
  const names = [SINGLE_FAULTS, DOUBLE_FAULTS, PAUSE_FAULTS, REPAIRS].flatMap(Object.keys);
  assert.equal(new Set([...names, "speed"]).size, names.length + 1);
});

Deno.test("shapes: the tables name only verbs and shapes that exist", () => {
  const verbs = [
    ...[API_FAULTS, OUTAGE_MS, UNDO].flatMap(Object.keys),
    ...[UNDO, ONLY_ON].flatMap(Object.values).flat(),
    ...EXCEPTIONS.flatMap(({ events }) => events),
  ];
  assert.deepEqual(verbs.filter((verb) => !Object.hasOwn(VERBS, verb)), []);
  const shapes = Object.values(EVENTS).flatMap(({ shapes = [] }) => shapes);
  assert.deepEqual(shapes.filter((shape) => !Object.hasOwn(SHAPES, shape)), []);
});

Deno.test("shapes: each verb that is typed has a command, and an unknown one is not passed on to Baton", async () => {
  for (const [verb, operands] of Object.entries(VERBS)) {
    if (operands.includes("on") && verb !== "upgrade") commandOf({ verb, group: "simple", server: "n1" });
  }
  await assert.rejects(new Steps({ server() {} }).take({ verb: "explode" }), /no command "explode"/);
});
