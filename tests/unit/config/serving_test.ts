/**
 * Tests the keys that decide whether a service counts as serving: `check`, grace periods, `successes`, companions (the
 * monitors that Baton adds automatically), and the warnings about monitors.
 */
import assert from "node:assert/strict";
import { changeOf } from "../../../core/config/change.ts";
import { longestOutage } from "../../../core/config/longest_outage.ts";
import { describeRecovery } from "../../../core/config/recovery_times.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { exampleLoader } from "./examples.ts";
import { yaml } from "./fakes.ts";
import { fromText } from "./from_text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const TEXT = { type: "string", description: "its own" };
const OWN = {
  "resource own": { options: { check: TEXT, leftovers: TEXT }, companion: () => ({ type: "own", options: {} }) },
  "monitor own": { options: { successes: TEXT } },
  "resource unit": {
    options: { unit: TEXT },
    companion: ({ unit }) => ({ type: "unit", options: { unit }, grace: false, yieldsBy: ["unit"] }),
  },
  "monitor unit": { options: { unit: TEXT } },
};
const load = (type, kind, settings) =>
  OWN[`${kind} ${type}`] ? Promise.resolve({ kind, ...OWN[`${kind} ${type}`] }) : exampleLoader(type, kind, settings);

const APP = "type: script, start: [a], stop: [b], activation: { timeout: 40s }";
const VIP = "vip: { type: floating-ip, ip: 10.0.0.50, nic: eth0, activation: { timeout: 50s } }";

function read(app, monitors = "", group = "") {
  return fromText(
    yaml({
      quorum: "quorum: { votes: { type: s3, bucket: my-votes } }",
      groups: `groups: { g: { ${group} resources: { app: { ${app} }, ${VIP} } } }`,
      monitors: `monitors: { ${monitors} }`,
    }),
    load,
  );
}
const named = ({ monitors }, name) => monitors.find((monitor) => monitor.name === name);
const names = ({ monitors }) => monitors.map(({ name }) => name);

Deno.test("check: host, timing and target are filled in, and a time-out is a failure", async () => {
  const config = await read(`${APP}, check: { type: tcp, port: 80, individually: { server2: { host: 10.0.0.2 } } }`);
  const { options, timing, intervalMs, timeoutMs, graceMs, checks, recovery } = named(config, "app-check");
  assert.deepEqual([...options.values()].map(({ host }) => host), ["127.0.0.1", "10.0.0.2"]);
  assert.deepEqual([timing, intervalMs, timeoutMs, graceMs], ["active", 5_000, 20_000, 40_000]);
  assert.deepEqual(recovery.target, { kind: "resource", ...checks });
  assert.deepEqual([checks.resource, recovery.onTimeout, recovery.onUnknown], ["app", "recover", "warn"]);
  assert.deepEqual(config.warnings, []);
});

Deno.test("check: it makes a script observable after a freeze, whatever its target, and can be added without a move", async () => {
  const before = await read(APP);
  const after = await read(`${APP}, check: { type: tcp, port: 80, recovery: { target: g } }`);
  assert.deepEqual([before, after].map((config) => toSpec(config).groups[0].unseen), ["app", undefined]);
  assert.equal(changeOf(before, after).reach, "live");
});

Deno.test("check: mistakes are reported at their place", async () => {
  await assert.rejects(read(`${APP}, check: { type: tcp }`), /app\.check\.port: is missing/);
  await assert.rejects(read(`${APP}, check: tcp`), /app\.check: is a single value/);
  await assert.rejects(read(`${APP}, check: { type: tcp, port: 1, timing: always }`), /timing: .*known key/);
  await assert.rejects(
    read(`${APP}, check: { type: tcp, port: 1, recovery: { target: LocalServer } }`),
    /check\.recovery\.target: .*own group/,
  );
});

Deno.test("a type keeps its own options check, leftovers and successes", async () => {
  const config = await read(
    "type: own, check: deep, leftovers: keep, monitor: { successes: many }",
    "m: { type: own, successes: '3' }",
  );
  const [app] = config.groups[0].resources;
  assert.deepEqual([app.options.get("server1"), app.keepsLeftovers], [{ check: "deep", leftovers: "keep" }, undefined]);
  assert.deepEqual(names(config), ["m", "appw", "vipw"]);
  for (const [name, successes] of [["m", "3"], ["appw", "many"]]) {
    const monitor = named(config, name);
    assert.deepEqual([monitor.options.get("server1"), monitor.successes], [{ successes }, undefined]);
  }
});

Deno.test("a monitor's grace period is its target's activation timeout, unless it waits for no start", async () => {
  const ip = (name, target, more = "") =>
    `${name}: { type: ip, addresses: [10.0.0.9], ${more} recovery: { target: ${target} } }`;
  const config = await read(
    `${APP}, check: { type: tcp, port: 80, startDelay: 5s }`,
    [
      ip("a", "app", "successes: 3,"),
      ip("b", "g"),
      ip("late", "app", "startDelay: 1s,"),
      ip("fit", "g"),
      ip("local", "LocalServer"),
    ].join(", "),
    "healthy: { monitors: [fit] },",
  );
  const graces = toSpec(config).monitors.flatMap(({ name, graceMs }) => graceMs === undefined ? [] : [[name, graceMs]]);
  assert.deepEqual(graces, [["a", 40_000], ["b", 50_000], ["app-check", 45_000]]);
  assert.equal(named(toSpec(config), "a").successes, 3);
  assert.equal(longestOutage(config, config.groups[0]).graceMs, 95_000);
});

Deno.test("a companion can have no grace period, be turned off, and yield to a configured monitor", async () => {
  const unit = "type: unit, unit: db";
  assert.equal(named(await read("type: own"), "appw").graceMs, 60_000);
  assert.equal(named(await read(unit), "appw").graceMs, undefined);
  assert.deepEqual(names(await read(`${unit}, monitor: false`)), ["vipw"]);
  assert.deepEqual(names(await read(unit, `m: { ${unit} }`)), ["m", "vipw"]);
  assert.deepEqual(names(await read(`${unit}, check: { ${unit} }`)), ["app-check", "vipw"]);
  assert.deepEqual(names(await read(`${unit}, monitor: {}`, `m: { ${unit} }`)), ["m", "appw", "vipw"]);
  assert.deepEqual(names(await read(unit, `m: { ${unit}, servers: server1 }`)), ["m", "appw", "vipw"]);
  assert.deepEqual(names(await read(unit, "appw: { type: unit, unit: other }")), ["appw", "appww", "vipw"]);
  await assert.rejects(read("type: own", "appw: { type: own }"), /has the same name/);
});

Deno.test("defaults that are risky for a service's monitor get a warning that names the key", async () => {
  const keys = async (monitor, group = "") =>
    (await read(APP, `m: { ${monitor} }`, group)).warnings.map((text) =>
      /^monitors\.m: .*; set `?([\w.]+)(?::| to) /.exec(text)[1]
    );
  const tcp = "type: tcp, host: 127.0.0.1, port: 80";
  const script = "type: script, command: [ping], timing: active";
  assert.deepEqual(await keys(`${tcp}, recovery: { target: app }`), ["timing"]);
  assert.deepEqual(await keys(`${tcp}, timing: always, recovery: { target: app }`), []);
  assert.deepEqual(await keys(`${tcp}, recovery: { target: g }`, "healthy: { monitors: [m] },"), []);
  assert.deepEqual(await keys(`${tcp}, timing: active, timeout: 2s, recovery: { target: g }`), ["recovery.onTimeout"]);
  assert.deepEqual(await keys(`${script}, recovery: { target: app }`), ["recovery.onTimeout"]);
  assert.deepEqual(await keys(`${script}, recovery: { target: app, onTimeout: warn }`), []);
  assert.deepEqual(await keys(`${script}, recovery: { target: app, reactivations: 0, failovers: 0 }`), []);
  assert.deepEqual(await keys(tcp), []);
  assert.deepEqual(await keys("type: ip, addresses: [10.0.0.9], recovery: { target: g }"), []);
});

const checked = (recovery = "", activation = "") =>
  read(
    `type: script, start: [a], stop: [b], activation: { ${activation} }, ` +
      `check: { type: tcp, port: 80, interval: 1s, timeout: 3s, recovery: { ${recovery} } }`,
  );

Deno.test("each explicit value turns off the part of the adaptive recovery that would override it", async () => {
  const off = async (recovery, activation) =>
    Object.entries(named(await checked(recovery, activation), "app-check").adaptive)
      .flatMap(([part, isOn]) => isOn ? [] : [part]);
  assert.deepEqual(await off("finalAction: none"), []);
  assert.deepEqual(await off("reactivations: 3"), ["oneRestart"]);
  assert.deepEqual(await off("finalAction: stop-group"), ["keepsService"]);
  assert.deepEqual(await off("", "timeout: 2m"), ["shortRestart"]);
  assert.deepEqual(await off("", "onTimeout: reboot"), ["shortRestart", "keepsService"]);
  assert.deepEqual(await off("", "failovers: 1"), ["shortRestart", "keepsService"]);
});

Deno.test("a check tells the default of onTimeout from the same value in the file", async () => {
  assert.equal(named(await checked(), "app-check").hasDefaultOnTimeout, true);
  assert.equal(named(await checked("onTimeout: recover"), "app-check").hasDefaultOnTimeout, undefined);
});

Deno.test("no start waits for a monitor that only reports, or for one under healthy", async () => {
  const monitor = (steps) => `m: { type: tcp, host: a, port: 80, recovery: { target: g, ${steps} } }`;
  const reports = await read(APP, monitor("reactivations: 0, failovers: 0"));
  for (const config of [reports, await read(APP, monitor(""), "healthy: { monitors: [m] },")]) {
    assert.deepEqual([named(config, "m").graceMs, named(config, "m").adaptive], [undefined, undefined]);
  }
});

Deno.test("check prints the time within which a broken service fails over", async (t) => {
  const lines = (config) => describeRecovery(named(config, "app-check"), config.groups).join("\n");
  await wording(t, lines(await checked()));
  assert.match(lines(await checked("", "timeout: 40s")), /within 48 s .*commands$/);
  assert.equal(lines(await checked("failovers: 0")), "");
});

Deno.test("preactivation: an address waits for the user's programs and for storage, but not for a service", async () => {
  const from = async (resources) => {
    const config = await fromText(
      yaml({ quorum: "", groups: `groups: { g: { resources: { ${resources}, ${VIP} } } }` }),
      load,
    );
    return toSpec(config).groups[0].resources.at(-1).preactivatedFrom;
  };
  const unit = "db: { type: service, service: db }";
  assert.equal(await from(unit), 0);
  assert.equal(await from(`app: { ${APP} }, ${unit}`), 1);
  assert.equal(await from(`${unit}, app: { ${APP} }`), 2);
  assert.equal(await from(`data: { type: filesystem, device: /dev/sdf, path: /data }, ${unit}`), 1);
});

Deno.test("readyOn: check needs a check of a port on this machine", async () => {
  const app = "type: service, service: db, readyOn: check";
  await read(`${app}, check: { type: tcp, port: 80 }`);
  for (const check of ["", ", check: { type: tcp, host: 10.0.0.7, port: 80 }"]) {
    await assert.rejects(read(app + check), /app\.readyOn.*needs a `check`/s);
  }
});

Deno.test("events: they trigger a companion's check early, unless the configuration sets its interval or its recovery steps", async () => {
  const follows = async (monitor) => named(await read(`type: service, service: db${monitor}`), "appw").followsEvents;
  assert.equal(await follows(""), true);
  for (const keys of ["retries: 3", "interval: 10s", "recovery: { reactivations: 1 }"]) {
    assert.equal(await follows(`, monitor: { ${keys} }`), undefined);
  }
});

Deno.test("check: a bare TCP connection is no answer from the service", async () => {
  for (const [more, isShallow] of [["", true], [", expect: ready", undefined]]) {
    const spec = toSpec(await read(`${APP}, check: { type: tcp, port: 80${more} }`));
    assert.equal(named(spec, "app-check").service.isShallow, isShallow);
  }
});
