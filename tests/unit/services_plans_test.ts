/** The plans of the matrix and the campaign, their shrinking, and the list of known failures. */
import assert from "node:assert/strict";
import { API_FAULTS } from "../lab/shapes/api_faults.ts";
import { SHAPES } from "../lab/shapes/catalogue.ts";
import { applies, drawAwsPlan, drawPlan, drawUnitsPlan } from "../lab/shapes/draw.ts";
import { knownFailures, verdictOf } from "../lab/shapes/known.ts";
import { cellOf, EVENTS, isStandard } from "../lab/shapes/matrix.ts";
import { ONLY_ON, parsePlan, planText, VERBS } from "../lab/shapes/plan.ts";
import { shrink } from "../lab/campaign/shrink.ts";
import { WINDOWS_SHAPES } from "../lab/shapes/windows/catalogue.ts";
import { WINDOWS_EVENTS, windowsCellOf } from "../lab/shapes/windows/matrix.ts";

const DRAWN = Array.from({ length: 200 }, (_, index) => drawPlan(index + 1));
const ON_AWS = Array.from({ length: 100 }, (_, index) => drawAwsPlan(index + 1));
const shapesOf = (event) => Object.keys(SHAPES).filter((shape) => isStandard(shape, event));

Deno.test("matrix: three events get every shape, the others at least three, and the next seed swaps the releases", () => {
  for (const [event, { shapes }] of Object.entries(EVENTS)) {
    const least = ["switchover", "partition", "long-outage"].includes(event) ? Object.keys(SHAPES).length : 3;
    assert.ok(shapesOf(event).length >= Math.max(least, shapes?.length ?? 0), event);
    for (const shape of shapesOf(event)) {
      const [one, other] = [1, 2].map((seed) => cellOf(shape, event, seed).plan);
      assert.equal(one.release + other.release, 12 + 13);
      assert.ok(applies(one.steps[0].verb, shape), `${shape}/${event}`);
    }
  }
});

Deno.test("matrix: on Windows, each shape has a cell, and each cell survives its text", () => {
  const plans = Object.entries(WINDOWS_EVENTS)
    .flatMap(([event, { shapes }]) => shapes.map((shape) => windowsCellOf(shape, event).plan));
  assert.deepEqual(new Set(plans.flatMap(({ shapes }) => shapes)), new Set(Object.keys(WINDOWS_SHAPES)));
  for (const plan of plans) {
    assert.deepEqual(parsePlan(planText(plan)), plan);
    assert.ok(applies(plan.steps[0].verb, plan.shapes[0], plan.release), planText(plan));
  }
  assert.throws(
    () => parsePlan("windows, 2 servers, quick; daemon-reload n1 +0"),
    /no verb "daemon-reload" on windows/,
  );
});

Deno.test("campaign: the default seeds use both sizes, and every shape and verb that is not for the matrix", () => {
  assert.deepEqual(
    new Set(DRAWN.flatMap(({ shapes }) => shapes)),
    new Set(Object.keys(SHAPES)).difference(new Set(shapesOf("stall"))),
  );
  assert.deepEqual(new Set(DRAWN.map(({ servers }) => servers)), new Set([2, 3]));
  const used = [...DRAWN, ...DRAWN.map((_, index) => drawUnitsPlan(index + 1)), ...ON_AWS].flatMap(({ steps }) =>
    steps.map(({ verb }) => verb)
  );
  const unused = Object.keys(VERBS).filter((verb) => !used.includes(verb) && !ONLY_ON.windows.includes(verb));
  assert.deepEqual(unused, ["stall", "manual-start"]);
});

Deno.test("campaign: on AWS, each seed has one API fault, and each fault meets each address and the main events", () => {
  assert.ok(ON_AWS.every(({ steps }) => steps.filter(({ verb }) => verb in API_FAULTS).length === 1));
  for (const fault of Object.keys(API_FAULTS)) {
    const plans = ON_AWS.filter(({ steps }) => steps.some(({ verb }) => verb === fault));
    assert.deepEqual(new Set(plans.map(({ aws }) => aws)), new Set(["aws-vip", "aws-eip"]), fault);
    assert.ok(plans.some(({ steps }) => steps.length === 1), fault);
    const verbs = plans.flatMap(({ steps }) => steps.map(({ verb }) => verb));
    for (const verb of ["move", "drain", "reboot", "power", "crash", "agent-restart"]) {
      assert.ok(verbs.includes(verb), `${fault} ${verb}`);
    }
  }
});

Deno.test("campaign: a plan survives its text, and a wrong text is named", () => {
  for (const plan of DRAWN) assert.equal(planText(parsePlan(planText(plan))), planText(plan));
  for (const plan of ON_AWS) assert.deepEqual(parsePlan(planText(plan)), plan);
  const wrong = {
    "2 servers": /must look like/,
    "debian 12, 2 servers, simpel": /no shape "simpel"/,
    "debian 12, 2 servers, simple; explode +1": /no verb "explode"/,
    "debian 12, 2 servers, simple; api-down +1": /"api-down" needs a cluster like/,
    "debian 12, 3 servers, simple, aws-vip": /aws-vip needs Debian, 2 servers/,
    "debian 12, 2 servers, simple+exec, aws-eip": /aws-eip needs .* one shape/,
    "debian 12, 2 servers, simple; power n3 +1": /must be "power SERVER \+SECONDS"/,
    "debian 12, 2 servers, simple; move simple n2 +1": /must be "move GROUP SERVER on SERVER \+SECONDS"/,
  };
  for (const [text, message] of Object.entries(wrong)) assert.throws(() => parsePlan(text), message);
});

Deno.test("campaign: shrinking keeps only what the failure needs, and the times between those steps", async () => {
  const plan = parsePlan("debian 13, 3 servers, simple+exec; crash simple +1; power n3 +2; hang exec +4; reboot n1 +0");
  const fails = ({ steps }) => ["crash", "reboot"].every((verb) => steps.some((step) => step.verb === verb));
  const smallest = await shrink(plan, (plans) => Promise.resolve(plans.filter(fails)));
  assert.equal(planText(smallest), "debian 13, 2 servers, simple; crash simple +7; reboot n1 +0");
});

Deno.test("known failures: a listed episode must fail, and only by its listed rules", () => {
  const outcome = (...rules) => ({ violations: rules.map((rule) => ({ rule, text: "" })) });
  assert.equal(verdictOf(outcome(), undefined), "ok");
  assert.equal(verdictOf(outcome("power"), undefined), "FAILED");
  assert.equal(verdictOf(outcome("power"), ["overlap", "power"]), "known");
  assert.equal(verdictOf(outcome("power", "leftover"), ["power"]), "FAILED");
  assert.equal(verdictOf(outcome(), ["power"]), "FIXED");
  assert.equal(verdictOf({ violations: [], error: "no start" }, ["power"]), "FAILED");
  assert.equal(verdictOf(outcome("power", "restart"), undefined, "power"), "ok");
  assert.equal(verdictOf(outcome("restart"), undefined, "power"), "FAILED");
});

Deno.test("known failures: each entry is a cell of the standard matrix or a default seed", async () => {
  const names = [
    ...Object.keys(EVENTS).flatMap((event) => shapesOf(event).map((shape) => `${shape}/${event}`)),
    ...DRAWN.flatMap((_, index) => [`seed/${index + 1}`, `drawn/${index + 1}`, `aws/${index + 1}`]),
  ];
  assert.deepEqual([...(await knownFailures()).keys()].filter((name) => !names.includes(name)), []);
});
