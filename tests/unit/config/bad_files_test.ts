/** Invalid configurations, each with the places of its problems. The snapshot has the messages. */
import assert from "node:assert/strict";
import { ConfigError } from "../../../core/config/problem.ts";
import { placeOf, problemsIn, problemsOf, read, unnumbered, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const group = (resource: string) => yaml({ groups: `groups:\n  g:\n    resources:\n      ${resource}` });
const monitor = (text: string) => yaml({ monitors: `monitors:\n  ${text}` });
const VIP = "type: aws-vip, ip: 10.1.0.20, vpc: v";
const SCRIPT = "type: script, start: [a], stop: [b]";

const FILES: Readonly<Record<string, readonly [text: string, ...places: string[]]>> = {
  "empty": ["", "1:1"],
  "only comments": ["# later\n", "1:1"],
  "a list": ["- a", "1:1"],
  "not YAML": ["cluster: [1\nservers: {}", "2:1"],
  "a tab": ["cluster: c\n\tkey: x", "2:1"],
  "two documents": ["cluster: c\n---\nx: 1", "2:1"],
  "an unknown tag": [yaml({ top: "key: !secret x" }), "2:6"],
  "an alias without anchor": [monitor("m: *nothing"), "7:6 monitors.m"],
  "everything missing": ["key: k", "1:1 cluster", "1:1 servers", "1:1 groups"],
  "unknown keys": [yaml({ top: "timming: fast\ncolour: red" }), "2:1 timming", "3:1 colour"],
  "a key twice": [yaml({ top: "key: a\nkey: b" }), "3:1 key"],
  "wrong types": [
    yaml({ top: "key: 5\nstatus: 7711\naws: { region: tokyo, timeout: 5 }\nemergencyStop: [reboot]\nstate:" }),
    "2:6 key",
    "3:9 status",
    "4:16 aws.region",
    "4:32 aws.timeout",
    "5:16 emergencyStop",
    "6:1 state",
  ],
  "a map for a value": [yaml({ top: "key: { a: 1 }" }), "2:6 key"],
  "a word that is nearly right": [yaml({ top: "emergencyStop: rebot" }), "2:16 emergencyStop"],
  "exclusions": [
    yaml({
      top: "survivor: server9\nexclusions:\n  apart: { groups: [g, h] }\n  alone: { groups: [g, g], kind: total }",
    }),
    "2:11 survivor",
    "4:20 exclusions.apart.groups",
    "5:20 exclusions.alone.groups",
    "5:34 exclusions.alone.kind",
  ],
  "monitors that can't say whether a standby is healthy": [
    yaml({
      groups: "groups:\n  g:\n    healthy: { monitors: [m, n, o] }\n    resources: { a: { " + SCRIPT + " } }",
      monitors: "monitors:\n  m: { type: aws-az, zone: z }\n" +
        "  n: { type: aws-az, zone: z, timing: active, recovery: { target: g } }",
    }),
    "7:30 groups.g.healthy.monitors.2",
    "7:33 groups.g.healthy.monitors.3",
  ],
  "a name that is none": [monitor('"a b": { type: aws-az, zone: z }'), "7:3 monitors.a b"],
  "interconnects": [
    yaml({
      servers: "servers:\n  a: { interconnect: [10.0.0.1, host1] }\n  b: { interconnect: 10.0.0.1:7710 }\n" +
        "  c: { hostname: x }\n  d: 5\n  e: { interconnect: 10.0.0.2:70000 }\n  f: { interconnect: 0.0.0.0 }",
      quorum: "",
    }),
    "4:33 servers.a.interconnect.2",
    "5:22 servers.b.interconnect",
    "6:3 servers.c.interconnect",
    "7:6 servers.d",
    "8:22 servers.e.interconnect",
    "9:22 servers.f.interconnect",
  ],
  "the port of the interconnect": [yaml({ top: "status: 0.0.0.0:7710" }), "2:9 status"],
  "one address in two spellings": [
    yaml({ servers: 'servers:\n  a: { interconnect: "fd00:0::1" }\n  b: { interconnect: "[FD00::1]:7710" }' }),
    "5:22 servers.b.interconnect",
  ],
  "no servers": [
    "cluster: c\nservers: {}\ngroups: { g: { resources: { a: { type: script, start: [a], stop: [b] } } } }",
    "2:10 servers",
  ],
  "too many servers": [
    yaml({
      servers: "servers:\n" +
        Array.from({ length: 33 }, (_, n) => `  s${n}: { interconnect: 10.0.1.${n + 1} }`).join("\n"),
    }),
    "3:1 servers",
  ],
  "timing that is not safe": [yaml({ top: "timing: { detection: 8s, lease: 7s }" }), "2:22 timing.detection"],
  "timing that is not live": [yaml({ top: "timing:\n  interval: 3s", quorum: "" }), "3:13 timing.interval"],
  "timing that is no preset": [yaml({ top: "timing: fats" }), "2:9 timing"],
  "timing as a list": [yaml({ top: "timing: [8s]" }), "2:9 timing"],
  "timing out of range": [yaml({ top: "timing: { detection: 0.4s }" }), "2:22 timing.detection"],
  "a tie-breaker that is asked too rarely": [
    yaml({ quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9], interval: 5s }" }),
    "5:53 quorum.nat.interval",
  ],
  "a tie-breaker that is asked often enough but for the heartbeat that its answer is counted from": [
    yaml({ quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9], interval: 2500ms, timeout: 1500ms }" }),
    "5:53 quorum.nat.interval",
  ],
  "two witnesses": [
    yaml({ quorum: "quorum:\n  one: { type: store, bucket: b }\n  two: { type: store, bucket: c }" }),
    "6:3 quorum.two",
  ],
  "a witness and a tie-breaker": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b }\n  nat: { type: ping, targets: [10.0.0.9] }" }),
    "6:3 quorum.nat",
  ],
  "tie-breakers and a witness": [
    yaml({
      quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9] }\n  gw: { type: ping, targets: [10.0.0.8] }\n" +
        "  s: { type: store, bucket: b }",
    }),
    "7:3 quorum.s",
  ],
  "an interval of a witness": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b, interval: 1s }" }),
    "5:42 quorum.s.interval",
  ],
  "a witness that is waited for too long": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b, timeout: 2500ms }" }),
    "5:41 quorum.s.timeout",
  ],
  "a witness without its options": [yaml({ quorum: "quorum:\n  s: { type: store }" }), "5:3 quorum.s.bucket"],
  "the name of a witness": [yaml({ quorum: "quorum:\n  g: { type: store, bucket: b }" }), "6:11 groups.g"],
  "tieBreaker without tie-breakers": [yaml({ top: "tieBreaker: all", quorum: "" }), "2:1 tieBreaker"],
  "tieBreaker with a witness": [
    yaml({ top: "tieBreaker: any", quorum: "quorum: { s: { type: store, bucket: b } }" }),
    "2:1 tieBreaker",
  ],
  "tieBreaker beside a device that can't be read": [
    yaml({ top: "tieBreaker: most", quorum: "quorum: { nat: { type: pong } }" }),
    "2:13 tieBreaker",
    "4:24 quorum.nat.type",
  ],
  "no groups": [yaml({ groups: "groups: {}" }), "5:9 groups"],
  "groups without content": [
    yaml({ groups: "groups:\n  g: { resources: {} }\n  h: { servers: [], resources: }\n  i: {}\n  j:" }),
    "6:19 groups.g.resources",
    "7:17 groups.h.servers",
    "7:21 groups.h.resources",
    "8:3 groups.i.resources",
    "9:3 groups.j",
  ],
  "unknown servers": [
    yaml({ groups: `groups:\n  g:\n    servers: [server1, sever2, server1]\n    resources: { a: { ${SCRIPT} } }` }),
    "7:24 groups.g.servers.2",
    "7:32 groups.g.servers.3",
  ],
  "a resource twice": [group(`a: { ${SCRIPT} }\n      a: { ${SCRIPT} }`), "9:7 groups.g.resources.a"],
  "one name for several things": [
    group(`g: { ${SCRIPT} }`) + "monitors: { g: { type: aws-az, zone: z }, nat: { type: aws-az, zone: z } }",
    "8:7 groups.g.resources.g",
    "9:13 monitors.g",
    "9:43 monitors.nat",
  ],
  "the name of a companion": [
    group(`v1: { ${VIP}, eni: eni-1 }`) + "monitors: { vw1: { type: aws-az, zone: z } }",
    "8:7 groups.g.resources.v1.monitor",
  ],
  "a reserved name": [group(`LocalServer: { ${SCRIPT} }`), "8:7 groups.g.resources.LocalServer"],
  "no type": [group("a: { start: [a] }"), "8:7 groups.g.resources.a.type"],
  "an unknown type": [group("a: { type: scirpt, start: [a] }"), "8:18 groups.g.resources.a.type"],
  "a type of another kind": [group("a: { type: aws-az }"), "8:18 groups.g.resources.a.type"],
  "an unknown option": [group(`a: { ${SCRIPT}, strat: [x] }`), "8:49 groups.g.resources.a.strat"],
  "a VIP with a prefix": [
    group("v1: { type: aws-vip, ip: 10.1.0.20/24, vpc: v, eni: eni-1 }"),
    "8:32 groups.g.resources.v1.ip",
  ],
  "an option that is missing": [group(`v1: { ${VIP} }`), "8:7 groups.g.resources.v1.eni"],
  "an option that is missing for one server": [
    group(`v1: { ${VIP}, individually: { server2: { eni: eni-2 } } }`),
    "8:7 groups.g.resources.v1.eni",
  ],
  "overrides": [
    group(
      `v1: { ${VIP}, eni: eni-1, individually: { sever2: { eni: eni-2 }, server2: { enni: eni-2, type: x, eni: 4 } } }`,
    ),
    "8:79 groups.g.resources.v1.individually.sever2",
    "8:114 groups.g.resources.v1.individually.server2.enni",
    "8:127 groups.g.resources.v1.individually.server2.type",
    "8:141 groups.g.resources.v1.individually.server2.eni",
  ],
  "the plugin's own rules": [
    group("v1: { type: aws-vip, ip: 10.9.9.9, vpc: v, eni: eni-1, individually: { server2: { ip: 10.1.0.20 } } }"),
    "8:7 groups.g.resources.v1",
  ],
  "a plugin that throws": [group("a: { type: throwing }"), "8:7 groups.g.resources.a"],
  "a plugin with the name of a common key": [group("a: { type: clash }"), "8:18 groups.g.resources.a.type"],
  "deadlines and final actions": [
    group(`a: { ${SCRIPT}, activation: { timeout: 0s, retries: -1 }, deactivation: { finalAction: stop-group } }`),
    "8:72 groups.g.resources.a.activation.timeout",
    "8:85 groups.g.resources.a.activation.retries",
    "8:120 groups.g.resources.a.deactivation.finalAction",
  ],
  "a companion that is none": [
    group(`a: { ${SCRIPT}, monitor: { interval: 5s } }`),
    "8:49 groups.g.resources.a.monitor",
  ],
  "companion settings": [
    group(`v1: { ${VIP}, eni: eni-1, monitor: { deeep: true, timing: always, recovery: { target: LocalServer } } }`),
    "8:74 groups.g.resources.v1.monitor.deeep",
    "8:87 groups.g.resources.v1.monitor.timing",
    "8:113 groups.g.resources.v1.monitor.recovery",
  ],
  "recovery targets": [
    monitor(
      "m: { type: aws-az, zone: z, recovery: { target: ap } }\n" +
        "  n: { type: aws-az, zone: z, recovery: { target: nat } }",
    ),
    "7:51 monitors.m.recovery.target",
    "8:51 monitors.n.recovery.target",
  ],
  "recovery of the server itself": [
    monitor("m: { type: aws-az, zone: z, recovery: { failovers: 1, finalAction: stop-group } }"),
    "7:54 monitors.m.recovery.failovers",
    "7:70 monitors.m.recovery.finalAction",
  ],
  "active without a target": [monitor("m: { type: aws-az, zone: z, timing: active }"), "7:39 monitors.m.timing"],
};

for (const [name, [text, ...places]] of Object.entries(FILES)) {
  Deno.test(`config, bad file: ${name}`, async (t) => {
    const problems = await problemsIn(text);
    assert.deepEqual(problems.map(placeOf), places);
    await wording(t, problems.map(unnumbered));
  });
}

Deno.test("config, bad file: the place is where the key or its value is written", async () => {
  let checkedPlaces = 0;
  for (const [text] of Object.values(FILES)) {
    for (const { line, column, keyPath, message } of await problemsIn(text)) {
      // These keys are not written in the file, so the problem points to the enclosing key.
      const isImplied = message.startsWith("is missing") || /\.v1\.monitor(?:\.recovery)?$/.test(keyPath);
      if (keyPath === "" || keyPath.includes(" ") || isImplied) continue;
      const written = text.split("\n")[line - 1] ?? "";
      const key = keyPath.split(".").at(-1) ?? "";
      const before = written.slice(0, column - 1);
      const atKey = written.slice(column - 1).replace(/^"/, "").startsWith(key);
      const inList = /^\d+$/.test(key) && /[[,]\s*$/.test(before);
      assert.ok(atKey || inList || before.trimEnd().endsWith(`${key}:`), `${keyPath}: ${message}\n${written}`);
      checkedPlaces++;
    }
  }
  assert.ok(checkedPlaces > 40, `only ${checkedPlaces} places were looked at`);
});

Deno.test("config, bad file: a server that is not configured", async (t) => {
  await wording(t, await problemsOf(yaml(), { server: "server3" }));
  assert.deepEqual(await problemsOf(yaml(), { server: "server2" }), []);
});

Deno.test("config, bad file: nesting that would overflow the parser is a problem", async () => {
  const [line, ...others] = await problemsOf("a: " + "[".repeat(100_000));
  assert.match(line ?? "", /^cluster\.yaml:\d+:\d+: .*parsed as YAML/);
  assert.ok(others.every((other) => other.startsWith("cluster.yaml:")));
});

Deno.test("config, bad file: the code distinguishes syntax, values, names, times, types and contradictions", async () => {
  const kinds: Readonly<Record<string, number>> = {
    "not YAML": 300,
    "a map for a value": 301,
    "a word that is nearly right": 301,
  };
  const numberOf = async (text: string) => {
    const error = await read(text).then(() => assert.fail(text), (thrown) => thrown);
    assert.ok(error instanceof ConfigError);
    // The string form of the error is what an operator sees.
    assert.match(String(error), /^cluster\.yaml:\d+:\d+: .+ \(explain \d+\)$/);
    return error.problems.map(({ code }) => code);
  };
  for (const [name, code] of Object.entries(kinds)) assert.deepEqual(await numberOf(FILES[name]![0]), [code], name);
  assert.deepEqual(await numberOf(yaml({ top: "survivor: server9" })), [302]);
  assert.deepEqual(await numberOf(yaml({ top: "timing: { detection: 8s, lease: 8s }" })), [303]);
  assert.deepEqual(await numberOf(group("app: { type: scirpt }")), [304]);
  assert.deepEqual(await numberOf(yaml({ top: "tieBreaker: any", quorum: "" })), [305]);
});
