/** The impact of an episode, its comparison with controls, their storage, and the drawn shapes. */
import assert from "node:assert/strict";
import { inDirectory } from "../kit/directory.ts";
import { confirmed, couldBeWorse, differences } from "../lab/shapes/comparison.ts";
import { planUnder } from "../lab/shapes/controls.ts";
import { drawUnitsPlan } from "../lab/shapes/draw.ts";
import { shapeOf } from "../lab/shapes/drawn_shapes.ts";
import { impactOf, impactOfNoStart } from "../lab/shapes/impact.ts";
import { parsePlan, planText } from "../lab/shapes/plan.ts";
import { StoredControls } from "../lab/shapes/stored_controls.ts";

const SEEDS = Array.from({ length: 200 }, (_, index) => index + 1);
const NAMES = SEEDS.map((seed) => `drawn-${seed}`);
/** Returns a shape whose only neighbor is like this. */
const shapeWith = (isWanted) =>
  NAMES.find((name) => shapeOf(name).neighbors.length === 1 && isWanted(shapeOf(name).neighbors[0]));
const DEPENDENT = shapeWith((one) => one.isTied && !one.isPulled && one.life === "steady" && one.stopMs > 0);
const BYSTANDER = shapeWith((one) => !one.isTied);
const MOVE = "move NAME n2 on n1";

const planOf = (step, shape = DEPENDENT) =>
  parsePlan(`debian 12, 2 servers, NAME; ${step} +0`.replaceAll("NAME", shape));
const impact = (harms = [], waitS = 0, shape = DEPENDENT) => ({
  harms: harms.map((harm) => harm.includes("machine") ? harm : `${shape} ${harm}`),
  waitsMs: { [shape]: 1_000 * waitS },
});
const kinds = (found) => found.map(({ harm }) => harm.split(" ").at(-1)).join(" ");
const worse = (step, tested, control = impact(), shape = DEPENDENT) =>
  kinds(differences(planOf(step, shape), tested, control));

Deno.test("comparison: a worker may end only where the control left it in an overlap, and must return", () => {
  const shape = "unneeded-required";
  const found = (step, harm, control = { overlaps: [shape] }) =>
    worse(step, impact([harm], 0, shape), { ...impact([], 0, shape), ...control }, shape);
  assert.equal(found("partition n1", "worker ended"), "");
  assert.equal(found("partition n1", "worker ended", {}), "ended");
  assert.equal(found("partition n1", "worker down"), "down");
  assert.equal(found("long-outage", "worker ended"), "ended");
});

Deno.test("impact: tells a pause, a restart, a kill and a unit that stays down apart", () => {
  const of = (runs, group = DEPENDENT, unserved = []) =>
    impactOf({
      plan: planOf("crash NAME", group),
      runs: runs.map(([fromS, toS, phase]) => ({
        group,
        role: "u1",
        server: "n1",
        actsMs: [1_000 * fromS, 1_000 * toS],
        phase,
      })),
      samples: SEEDS.slice(0, 30).map((s) => ({
        atMs: 1_000 * s,
        served: unserved.includes(s) ? {} : { [group]: "n1" },
      })),
      commands: [],
      powerActions: [],
      earlyPowerActions: [],
    });
  assert.deepEqual(of([[-3, 30]]), impact());
  assert.deepEqual(of([[-3, 29, "done"], [29.5, 30]]), impact(["u1 ended"]));
  assert.deepEqual(of([[-3, 5, "stopping"], [6, 30]]), impact(["u1 ended", "u1 killed"]));
  assert.deepEqual(of([[-3, 5, "done"]]), impact(["u1 ended", "u1 down"]));
  assert.deepEqual(of([[-3, 30]], DEPENDENT, [2, 3, 4, 5, 9, 10]), impact([], 3));
  assert.deepEqual(of([[-3, 30], [6, 30]]).overlaps, [DEPENDENT]);
  const recurring = shapeWith(({ life }) => life === "recurring");
  assert.deepEqual(of([[-3, 5], [6, 30]], recurring).harms, []);
  assert.deepEqual(of([[-3, 5]], recurring).harms, [`${recurring} u1 down`]);
});

Deno.test("comparison: a harm that the control spared is worse, and so is a clearly longer wait", () => {
  assert.equal(worse("long-outage", impact(["app ended", "u1 down"]), impact(["u1 down"])), "ended");
  assert.equal(worse("crash NAME", impact([], 8), impact([], 2)), "");
  assert.equal(worse("crash NAME", impact([], 9), impact([], 2)), "wait");
  const refusing = { ...impact(), refused: [MOVE.replace("NAME", DEPENDENT)] };
  assert.equal(worse(MOVE, impact(["app ended"]), refusing), "");
  assert.equal(worse(MOVE, { ...refusing, ...impact(["app ended"]) }, refusing), "ended");
  const noStart = impactOfNoStart(planOf("crash NAME"));
  assert.equal(worse("crash NAME", noStart), "down");
  assert.equal(worse("crash NAME", impact(["u1 ended", "n1 machine off"], 20), noStart), "off");
});

Deno.test("comparison: the exceptions cover no power action, bystander, local restart or endless wait", () => {
  assert.equal(worse(MOVE, impact(["u1 killed", "n1 machine off"])), "off");
  assert.equal(worse("crash NAME", impact(["u1 killed"])), "killed");
  assert.equal(worse(MOVE, impact(["u1 ended"], 0, BYSTANDER), impact([], 0, BYSTANDER), BYSTANDER), "ended");
  const unsafe = { ...impact(), overlaps: [DEPENDENT] };
  assert.equal(worse(MOVE, impact([], 20), { ...unsafe, overlaps: [BYSTANDER] }), "wait");
  assert.equal(worse(MOVE, impact([], 20)), "wait");
  assert.equal(worse(MOVE, impact([], 20), unsafe), "");
  assert.equal(worse(MOVE, impact([], 60), unsafe), "wait");
  assert.equal(worse("reboot n1", impact([], 20)), "wait");
  assert.equal(worse("reboot n1", impact([], 20), unsafe), "");
});

Deno.test("comparison: no control is needed for what the step itself does", () => {
  assert.ok(!couldBeWorse(planOf("crash NAME"), impact(["app ended"], 2)));
  assert.ok(couldBeWorse(planOf("crash NAME"), impact(["app ended"], 6)));
  assert.ok(couldBeWorse(planOf("crash NAME"), impact(["app ended", "u1 ended"])));
  assert.ok(couldBeWorse(planOf("move NAME n1 on n1"), impact(["app ended"])));
  assert.ok(!couldBeWorse(planOf("long-outage"), impact([], 9)));
  assert.ok(couldBeWorse(planOf("long-outage"), impact([], 12)));
  assert.ok(couldBeWorse(planOf("long-outage"), impact(["app ended"])));
});

Deno.test("comparison: a difference must show in every play, and the plays end when it doesn't", async () => {
  const after = async (tested, control) => {
    const next = (waitsS) => () => Promise.resolve(impact([], waitsS.shift() ?? assert.fail("one play too many")));
    const play = { tested: next(tested), control: next(control) };
    return kinds(
      await confirmed(planOf("crash NAME"), { tested: await play.tested(), control: await play.control() }, play),
    );
  };
  assert.equal(await after([30, 31, 29], [1, 2, 1]), "wait");
  assert.equal(await after([2], [1]), "");
  assert.equal(await after([30, 2], [1]), "");
  assert.equal(await after([30, 30, 30], [1, 1, 25]), "");
});

Deno.test("controls: a single server plays only what can happen to its units", () => {
  assert.equal(planUnder("single", planOf(MOVE)), undefined);
  assert.equal(planUnder("single", planOf("crash NAME", "exec")), undefined);
  const alone = planUnder("single", planOf("resource-restart NAME on n2 +1; daemon-reload n2"));
  assert.equal(planText(alone), planText(planOf("service-restart NAME +1; daemon-reload n1")));
});

Deno.test("controls: a stored impact holds only for its control, plan and shape", () =>
  inDirectory((directory) => {
    const [path, { files }] = [`${directory}/controls.txt`, shapeOf("forking")];
    Deno.writeTextFileSync(path, "");
    try {
      const episode = { name: "cell", plan: planOf("crash NAME", "forking") };
      for (const waitS of [1, 2]) new StoredControls(path).set("0.4.0", episode, impact([], waitS));
      const stored = new StoredControls(path);
      assert.deepEqual(stored.get("0.4.0", episode), impact([], 2));
      assert.equal(stored.get("single", episode), undefined);
      assert.equal(stored.get("0.4.0", { ...episode, plan: planOf("hang NAME", "forking") }), undefined);
      files["new.service"] = "";
      assert.equal(stored.get("0.4.0", episode), undefined);
    } finally {
      delete files["new.service"];
    }
  }));

Deno.test("drawn shapes: the default seeds vary each setting, and their plans survive their text", () => {
  const units = NAMES.flatMap((name) => Object.values(shapeOf(name).files));
  for (
    const [key, count] of Object.entries({ Type: 5, Restart: 3, KillMode: 3, TimeoutStopSec: 2, RuntimeMaxSec: 3 })
  ) {
    assert.equal(new Set(units.join("").match(new RegExp(`^${key}=.*`, "gm"))).size, count, key);
  }
  assert.deepEqual(units.filter((text) => /Type=oneshot.*(Restart=always|RuntimeMaxSec)/s.test(text)), []);
  for (const plan of SEEDS.map(drawUnitsPlan)) assert.deepEqual(parsePlan(planText(plan)), plan);
});
