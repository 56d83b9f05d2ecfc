/**
 * Tests recovery, final actions and dependencies in the configuration: what is refused, and what reaches the engine.
 */
import assert from "node:assert/strict";
import { toSpec } from "../../../core/config/spec.ts";
import { placeOf, problemsIn, read, unnumbered, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const group = (resource: string) => yaml({ groups: `groups:\n  g:\n    resources:\n      ${resource}` });
const monitor = (text: string) => yaml({ monitors: `monitors:\n  ${text}` });
const SCRIPT = "type: script, start: [a], stop: [b]";

const FILES: Readonly<Record<string, readonly [text: string, ...places: string[]]>> = {
  "programs of a recovery": [
    monitor(
      "m: { type: aws-az, zone: z, recovery: { target: g, reactivations: 0, script: { command: [bin/x], count: -1 }, " +
        "before: { reactivation: { command: [/x] }, failovr: {}, finalAction: { timeout: 0s } } } }",
    ),
    "7:91 monitors.m.recovery.script.command",
    "7:107 monitors.m.recovery.script.count",
    "7:137 monitors.m.recovery.before.reactivation",
    "7:156 monitors.m.recovery.before.failovr",
    "7:169 monitors.m.recovery.before.finalAction.command",
    "7:193 monitors.m.recovery.before.finalAction.timeout",
  ],
  "a final action for a resource": [
    monitor(
      "m: { type: aws-az, zone: z, recovery: { target: g, finalAction: stop-resource, failoverTarget: stabel } }",
    ),
    "7:67 monitors.m.recovery.finalAction",
    "7:98 monitors.m.recovery.failoverTarget",
  ],
  "activation without an end": [
    group(`a: { ${SCRIPT}, activation: { finalAction: shutdown, onTimeout: fial } }`),
    "8:76 groups.g.resources.a.activation.finalAction",
    "8:97 groups.g.resources.a.activation.onTimeout",
  ],
  "the last server": [yaml({ top: "lastServer: kep\nmaxPowerActions: -1" }), "2:13 lastServer", "3:18 maxPowerActions"],
  "resources that need each other": [
    yaml({
      groups:
        `groups:\n  g:\n    resources:\n      a: { ${SCRIPT}, dependsOn: b }\n      b: { ${SCRIPT}, dependsOn: [c] }\n` +
        `      c: { ${SCRIPT}, dependsOn: [a, d] }`,
    }),
    "8:60 groups.g.resources.a.dependsOn",
    "10:60 groups.g.resources.c.dependsOn",
  ],
  "groups that wait for each other": [
    yaml({
      groups:
        `groups:\n  g: { startAfter: [h], stopAfter: { groups: [x], at: [never] }, resources: { a: { ${SCRIPT} } } }\n` +
        `  h: { startAfter: [{ group: g, timeout: 1 }], stopAfter: h, resources: { b: { ${SCRIPT} } } }`,
    }),
    "6:20 groups.g.startAfter",
    "6:36 groups.g.stopAfter",
    "6:55 groups.g.stopAfter.at",
    "7:42 groups.h.startAfter.1.timeout",
    "7:59 groups.h.stopAfter",
  ],
};

for (const [name, [text, ...places]] of Object.entries(FILES)) {
  Deno.test(`config, bad file: ${name}`, async (t) => {
    const problems = await problemsIn(text);
    assert.deepEqual(problems.map(placeOf), places);
    await wording(t, problems.map(unnumbered));
  });
}

Deno.test("config: a recovery with all its steps, and what the engine gets of it", async () => {
  const config = await read(yaml({
    top: "lastServer: { monitor: keep }\nmaxPowerActions: 0",
    monitors:
      "monitors: { m: { type: aws-az, zone: z, recovery: { target: app, script: { command: [/r, -x], count: 2, " +
      "timeout: 5s }, reactivations: 1, failovers: 2, failoverTarget: priority, before: { failover: { command: [f] }, " +
      "finalAction: { command: [l], timeout: 1m } }, finalAction: stop-resource, onUnknown: ignore, onTimeout: recover } } }",
  }));
  const [monitor] = config.monitors;
  assert.deepEqual(monitor?.scripts, {
    script: { command: ["/r", "-x"], timeoutMs: 5_000 },
    failover: { command: ["f"], timeoutMs: 30_000 },
    finalAction: { command: ["l"], timeoutMs: 60_000 },
  });
  const spec = toSpec(config);
  assert.deepEqual(spec.monitors[0]?.recovery, {
    target: { kind: "resource", group: "g", resource: "app" },
    maxScripts: 2,
    before: ["failover", "finalAction"],
    maxReactivations: 1,
    maxFailovers: 2,
    failoverTarget: "priority",
    finalAction: "stop-resource",
    onUnknown: "ignore",
    onTimeout: "recover",
  });
  assert.deepEqual(spec.lastServer, { monitor: "keep", activation: "act", deactivation: "act" });
  assert.equal(spec.maxPowerActions, 0);
  assert.equal((await read(yaml({ top: "lastServer: keep" }))).lastServer?.deactivation, "keep");
});

Deno.test("config: the actions after a resource's failures reach the engine", async () => {
  const script = (more: string) =>
    yaml({ groups: `groups: { g: { resources: { app: { type: script, start: [a], stop: [b], ${more} } } } }` });
  const spec = toSpec(
    await read(script(
      "activation: { retries: 2, failovers: 1, finalAction: continue, onTimeout: reboot }, " +
        "deactivation: { retries: 3, finalAction: none, onTimeout: shutdown }",
    )),
  );
  assert.deepEqual(spec.groups[0]?.resources[0], {
    name: "app",
    address: false,
    activateRetries: 2,
    activateFailovers: 1,
    activateFinalAction: "continue",
    activateStallAction: "reboot",
    deactivateRetries: 3,
    deactivateFinalAction: "none",
    deactivateStallAction: "shutdown",
  });
});

Deno.test("config: resources keep their configured order, except where dependsOn requires another", async () => {
  const order = async (resources: string) => {
    const config = await read(yaml({ groups: `groups: { g: { resources: { ${resources} } } }` }));
    return config.groups[0]?.resources.map(({ name }) => name);
  };
  const one = (name: string, dependsOn = "") =>
    `${name}: { type: script, start: [a], stop: [b]${dependsOn === "" ? "" : `, dependsOn: ${dependsOn}`} }`;
  assert.deepEqual(await order([one("vip"), one("disk"), one("app")].join(", ")), ["vip", "disk", "app"]);
  assert.deepEqual(await order([one("vip", "app"), one("disk"), one("app", "[disk]")].join(", ")), [
    "disk",
    "app",
    "vip",
  ]);
  assert.deepEqual(await order([one("c", "a"), one("b"), one("a")].join(", ")), ["b", "a", "c"]);
});

Deno.test("config: groups that wait for each other, in the short form and in the long one", async () => {
  const app = "resources: { RES: { type: script, start: [a], stop: [b] } }";
  const config = await read(yaml({
    groups:
      `groups: { a: { ${app.replace("RES", "r1")}, stopAfter: b }, b: { ${
        app.replace("RES", "r2")
      }, startAfter: a }, ` +
      `c: { ${
        app.replace("RES", "r3")
      }, startAfter: [a, { group: b, sameServer: true, timeout: 10s, onTimeout: continue }], ` +
      `stopAfter: { groups: [b], at: [group, server], timeout: 1m } } }`,
  }));
  const [a, b, c] = toSpec(config).groups;
  assert.deepEqual(a?.stopAfter, {
    groups: ["b"],
    at: { group: false, server: false, cluster: true },
    timeoutMs: 1_800_000,
  });
  const first = { group: "a", sameServer: false, timeoutMs: 1_800_000, onTimeout: "abort" };
  assert.deepEqual(b?.startAfter, [first]);
  assert.deepEqual(c?.startAfter, [first, { group: "b", sameServer: true, timeoutMs: 10_000, onTimeout: "continue" }]);
  assert.deepEqual(c?.stopAfter, {
    groups: ["b"],
    at: { group: true, server: true, cluster: false },
    timeoutMs: 60_000,
  });
});
