/** A table of bad files: what is written, and the exact lines that an operator reads. */
import assert from "node:assert/strict";
import { ConfigError } from "../../../core/config/problem.ts";
import { problemsOf, read, yaml } from "./fakes.ts";

const group = (resource: string) => yaml({ groups: `groups:\n  g:\n    resources:\n      ${resource}` });
const monitor = (text: string) => yaml({ monitors: `monitors:\n  ${text}` });
const VIP = "type: aws-vip, ip: 10.1.0.20, vpc: v";
const SCRIPT = "type: script, start: [a], stop: [b]";

const FILES: Readonly<Record<string, readonly [text: string, ...lines: string[]]>> = {
  "empty": ["", "1:1: is empty; it must have the keys cluster, servers and groups, as in examples/vip.yaml"],
  "only comments": [
    "# later\n",
    "1:1: is empty; it must have the keys cluster, servers and groups, as in examples/vip.yaml",
  ],
  "a list": [
    "- a",
    "1:1: is a list, not a map of keys; it must have the keys cluster, servers and groups, as in examples/vip.yaml",
  ],
  "not YAML": [
    "cluster: [1\nservers: {}",
    "2:1: can't be parsed as YAML: Flow sequence in block collection must be sufficiently indented and end with a ]",
  ],
  "a tab": ["cluster: c\n\tkey: x", "2:1: can't be parsed as YAML: Tabs are not allowed as indentation"],
  "two documents": [
    "cluster: c\n---\nx: 1",
    "2:1: can't be parsed as YAML: the file contains more than one YAML document; remove the line ---",
  ],
  "an unknown tag": [
    yaml({ top: "key: !secret x" }),
    "2:6: can't be parsed as YAML: Unresolved tag: !secret",
  ],
  "an alias without anchor": [
    monitor("m: *nothing"),
    "7:6: monitors.m: the alias *nothing has no anchor; put &nothing before the value that it refers to",
  ],
  "everything missing": [
    "key: k",
    "1:1: cluster: is missing: the name of the cluster",
    "1:1: servers: is missing: the 1 to 32 servers of the cluster, by name; `a: 10.0.1.10` is short for `a: { " +
    "interconnect: 10.0.1.10 }`",
    "1:1: groups: is missing: failover groups, by name; the resources of a group run on one server and fail over " +
    "together",
  ],
  "unknown keys": [
    yaml({ top: "timming: fast\ncolour: red" }),
    "2:1: timming: is not a known key; did you mean timing?",
    "3:1: colour: is not a known key; the known keys are cluster, key, state, status, statusNeedsToken, https, " +
    "statusNames, timing, aws, preflight, emergencyStop, maxPowerActions, survivor, lastServer, watchdog, servers, quorum, " +
    "tieBreaker, fence, exclusions, groups, monitors, notify, plugins",
  ],
  "a key twice": [
    yaml({ top: "key: a\nkey: b" }),
    "3:1: key: is a duplicate key; remove it here or in line 2",
  ],
  "wrong types": [
    yaml({ top: "key: 5\nstatus: 7711\naws: { region: tokyo, timeout: 5 }\nemergencyStop: [reboot]\nstate:" }),
    "2:6: key: must be a string: put quotes around it (got 5)",
    "3:9: status: must be a string: put quotes around it (got 7711)",
    '4:16: aws.region: must be a region like ap-northeast-1 (got "tokyo")',
    "4:32: aws.timeout: has no unit: use a number with a unit, such as 500ms, 5s or 2m (got 5)",
    '5:16: emergencyStop: must be a string (got ["reboot"])',
    "6:1: state: has no value; set a value or remove the key (meaning of the key: directory for the agent's " +
    "state and journal; default: /var/lib/baton, or %ProgramData%\\baton on Windows)",
  ],
  "a map for a value": [
    yaml({ top: "key: { a: 1 }" }),
    "2:6: key: is a map of keys; it must be a plain value: file with the secret cluster key that all servers share, " +
    "relative to cluster.yaml; default: baton.key",
  ],
  "a word that is nearly right": [
    yaml({ top: "emergencyStop: rebot" }),
    '2:16: emergencyStop: must be one of stop-service, shutdown, reboot (got "rebot"); did you mean reboot?',
  ],
  "exclusions": [
    yaml({
      top: "survivor: server9\nexclusions:\n  apart: { groups: [g, h] }\n  alone: { groups: [g, g], kind: total }",
    }),
    "2:11: survivor: there is no server server9; did you mean server1?",
    "4:20: exclusions.apart.groups: there is no group h; did you mean g?",
    "5:20: exclusions.alone.groups: an exclusion rule requires at least two different groups",
    '5:34: exclusions.alone.kind: must be one of normal, absolute (got "total")',
  ],
  "monitors that can't say whether a standby is healthy": [
    yaml({
      groups: "groups:\n  g:\n    healthy: { monitors: [m, n, o] }\n    resources: { a: { " + SCRIPT + " } }",
      monitors: "monitors:\n  m: { type: aws-az, zone: z }\n" +
        "  n: { type: aws-az, zone: z, timing: active, recovery: { target: g } }",
    }),
    '7:30: groups.g.healthy.monitors.2: the monitor "n" has `timing: active`, so it runs only on the active server ' +
    "and can't check a standby; set `timing: always`",
    "7:33: groups.g.healthy.monitors.3: there is no monitor o; did you mean m?",
  ],
  "a name that is none": [
    monitor('"a b": { type: aws-az, zone: z }'),
    "7:3: monitors.a b: is not a valid name; it must be a name of at most 63 letters, digits, dots, dashes and " +
    "underscores that starts with a letter or digit",
  ],
  "interconnects": [
    yaml({
      servers: "servers:\n  a: { interconnect: [10.0.0.1, host1] }\n  b: { interconnect: 10.0.0.1:7710 }\n" +
        "  c: { hostname: x }\n  d: 5\n  e: { interconnect: 10.0.0.2:70000 }\n  f: { interconnect: 0.0.0.0 }",
      quorum: "",
    }),
    '4:33: servers.a.interconnect.2: "host1" is not an IP address; use an address such as 10.0.110.10, or with a ' +
    "port, 10.0.110.10:7710 or [fd00::1]:7710",
    "5:22: servers.b.interconnect: 10.0.0.1:7710 is already an address of a; each server needs its own address",
    "6:3: servers.c.interconnect: is missing: the server's IP addresses for heartbeats, in order of preference; " +
    "append :PORT to use a port other than 7710",
    "7:6: servers.d: list entry 1 must be a string: put quotes around it (got 5)",
    "8:22: servers.e.interconnect: 70000 is not a valid port; use 1 to 65535",
    "9:22: servers.f.interconnect: other servers can't send heartbeats to 0.0.0.0; use an address such as " +
    "10.0.110.10, or with a port, 10.0.110.10:7710 or [fd00::1]:7710",
  ],
  "the port of the interconnect": [
    yaml({ top: "status: 0.0.0.0:7710" }),
    "2:9: status: the interconnect already uses port 7710 (UDP and TCP) on that address; choose another port",
  ],
  "one address in two spellings": [
    yaml({ servers: 'servers:\n  a: { interconnect: "fd00:0::1" }\n  b: { interconnect: "[FD00::1]:7710" }' }),
    "5:22: servers.b.interconnect: [fd00::1]:7710 is already an address of a; each server needs its own address",
  ],
  "no servers": [
    "cluster: c\nservers: {}\ngroups: { g: { resources: { a: { type: script, start: [a], stop: [b] } } } }",
    "2:10: servers: is empty; define 1 to 32 servers",
  ],
  "too many servers": [
    yaml({
      servers: "servers:\n" +
        Array.from({ length: 33 }, (_, n) => `  s${n}: { interconnect: 10.0.1.${n + 1} }`).join("\n"),
    }),
    "3:1: servers: has 33 servers, but the limit is 32",
  ],
  "timing that is not safe": [
    yaml({ top: "timing: { detection: 8s, lease: 7s }" }),
    "2:22: timing.detection: this timing allows a split brain: a standby may take over after 8 s (the " +
    "detection time), before an isolated server has stopped its groups. That server needs up to 7 s for its " +
    "lease to expire, 800 ms to react (`timing.pause`) and 3.2 s to stop. With 0.1% drift on each clock, a " +
    "detection time of 11.1 s would be safe",
  ],
  "timing that is not live": [
    yaml({ top: "timing:\n  interval: 3s", quorum: "" }),
    "3:13: timing.interval: a healthy server would lose its lease: the lease lasts 5 s, but renewing it can " +
    "take 12.05 s. A renewal needs 2 heartbeat intervals of 3 s each, 2 more if heartbeats are lost, and a " +
    "round trip of 50 ms. An interval of 1.2 s would be short enough",
  ],
  "timing that is no preset": [
    yaml({ top: "timing: fats" }),
    '2:9: timing: must be one of fast, standard, relaxed (got "fats"); did you mean fast?',
  ],
  "timing as a list": [
    yaml({ top: "timing: [8s]" }),
    "2:9: timing: is a list; it must be a preset (fast, standard or relaxed), or a map such as { detection: 8s }",
  ],
  "timing out of range": [
    yaml({ top: "timing: { detection: 0.4s }" }),
    '2:22: timing.detection: must be at least 500 ms (got "0.4s")',
  ],
  "a tie-breaker that is asked too rarely": [
    yaml({ quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9], interval: 5s }" }),
    "5:53: quorum.nat.interval: the result of this check could expire before the next result arrives, so a " +
    "server could lose quorum. The check's interval (5 s), its timeout (1 s) and one heartbeat (1 s) must add " +
    "up to less than `timing.lease` (5 s). Set both `interval` and `timeout` to 1 s",
  ],
  "a tie-breaker that is asked often enough but for the heartbeat that its answer is counted from": [
    yaml({ quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9], interval: 2500ms, timeout: 1500ms }" }),
    "5:53: quorum.nat.interval: the result of this check could expire before the next result arrives, so a " +
    "server could lose quorum. The check's interval (2.5 s), its timeout (1.5 s) and one heartbeat (1 s) must " +
    "add up to less than `timing.lease` (5 s). Set both `interval` and `timeout` to 1 s",
  ],
  "two witnesses": [
    yaml({ quorum: "quorum:\n  one: { type: store, bucket: b }\n  two: { type: store, bucket: c }" }),
    '6:3: quorum.two: the entries "one" and "two" each define a witness (a vote stored in S3, DynamoDB or etcd), but ' +
    "a cluster can have only one; remove one of them",
  ],
  "a witness and a tie-breaker": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b }\n  nat: { type: ping, targets: [10.0.0.9] }" }),
    '6:3: quorum.nat: the entry "s" is a witness (a vote stored in S3, DynamoDB or etcd) and "nat" is a tie-breaker ' +
    "(a ping, TCP or HTTP check), but a cluster can't have both: both sides of a network partition could pass the " +
    "check, which would allow split brain; keep only one of the two kinds",
  ],
  "tie-breakers and a witness": [
    yaml({
      quorum: "quorum:\n  nat: { type: ping, targets: [10.0.0.9] }\n  gw: { type: ping, targets: [10.0.0.8] }\n" +
        "  s: { type: store, bucket: b }",
    }),
    '7:3: quorum.s: the entry "s" is a witness (a vote stored in S3, DynamoDB or etcd) and "nat" is a tie-breaker (a ' +
    "ping, TCP or HTTP check), but a cluster can't have both: both sides of a network partition could pass the " +
    "check, which would allow split brain; keep only one of the two kinds",
  ],
  "an interval of a witness": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b, interval: 1s }" }),
    "5:42: quorum.s.interval: does not apply to a witness, which is contacted whenever its vote is needed; remove " +
    "this key",
  ],
  "a witness that is waited for too long": [
    yaml({ quorum: "quorum:\n  s: { type: store, bucket: b, timeout: 2500ms }" }),
    "5:41: quorum.s.timeout: the timeout of 2.5 s is too long. A server renews its lease (permission to run) " +
    "with two requests to this quorum store. So the timeout must be less than half of the lease of 5 s. Set " +
    "`timeout` to 1.25 s",
  ],
  "a witness without its options": [
    yaml({ quorum: "quorum:\n  s: { type: store }" }),
    "5:3: quorum.s.bucket: is missing: where",
  ],
  "the name of a witness": [
    yaml({ quorum: "quorum:\n  g: { type: store, bucket: b }" }),
    "6:11: groups.g: the group g has the same name as the witness in line 5; names must be unique in the cluster",
  ],
  "tieBreaker without tie-breakers": [
    yaml({ top: "tieBreaker: all", quorum: "" }),
    "2:1: tieBreaker: sets how many of the ping, TCP or HTTP checks in the quorum section must succeed, but that " +
    "section has no such check; remove this key, or add checks",
  ],
  "tieBreaker with a witness": [
    yaml({ top: "tieBreaker: any", quorum: "quorum: { s: { type: store, bucket: b } }" }),
    "2:1: tieBreaker: sets how many of the ping, TCP or HTTP checks in the quorum section must succeed, but that " +
    "section has no such check; remove this key, or add checks",
  ],
  "tieBreaker beside a device that can't be read": [
    yaml({ top: "tieBreaker: most", quorum: "quorum: { nat: { type: pong } }" }),
    '2:13: tieBreaker: must be one of any, all (got "most")',
    "4:24: quorum.nat.type: there is no quorum type pong: did you mean ping?",
  ],
  "no groups": [yaml({ groups: "groups: {}" }), "5:9: groups: is empty; define at least one group"],
  "groups without content": [
    yaml({ groups: "groups:\n  g: { resources: {} }\n  h: { servers: [], resources: }\n  i: {}\n  j:" }),
    "6:19: groups.g.resources: is empty; define at least one resource",
    "7:17: groups.h.servers: is an empty list: specify at least one value",
    "7:21: groups.h.resources: is empty; it must be a map of names: the group's resources, by name; they start in " +
    "the listed order and stop in reverse order",
    "8:3: groups.i.resources: is missing: the group's resources, by name; they start in the listed order and stop in " +
    "reverse order",
    "9:3: groups.j: is empty; it must be a map of keys: a failover group",
  ],
  "unknown servers": [
    yaml({ groups: `groups:\n  g:\n    servers: [server1, sever2, server1]\n    resources: { a: { ${SCRIPT} } }` }),
    "7:24: groups.g.servers.2: there is no server sever2; did you mean server2?",
    "7:32: groups.g.servers.3: server1 is listed twice; remove the duplicate",
  ],
  "a resource twice": [
    group(`a: { ${SCRIPT} }\n      a: { ${SCRIPT} }`),
    "9:7: groups.g.resources.a: is a duplicate key; remove it here or in line 8",
  ],
  "one name for several things": [
    group(`g: { ${SCRIPT} }`) + "monitors: { g: { type: aws-az, zone: z }, nat: { type: aws-az, zone: z } }",
    "8:7: groups.g.resources.g: the resource g has the same name as the group in line 6; names must be unique in the " +
    "cluster",
    "9:13: monitors.g: the monitor g has the same name as the group in line 6; names must be unique in the cluster",
    "9:43: monitors.nat: the monitor nat has the same name as the tie-breaker in line 4; names must be unique in the " +
    "cluster",
  ],
  "the name of a companion": [
    group(`v1: { ${VIP}, eni: eni-1 }`) + "monitors: { vw1: { type: aws-az, zone: z } }",
    "8:7: groups.g.resources.v1.monitor: the automatic monitor vw1 has the same name as the monitor in line 9; " +
    "names must be unique in the cluster",
  ],
  "a reserved name": [
    group(`LocalServer: { ${SCRIPT} }`),
    "8:7: groups.g.resources.LocalServer: the name LocalServer is reserved, because it is a keyword in a " +
    "monitor's `recovery.target` setting; choose another name",
  ],
  "no type": [
    group("a: { start: [a] }"),
    "8:7: groups.g.resources.a.type: is missing: resource type: a built-in type, or the name of a drop-in plugin",
  ],
  "an unknown type": [
    group("a: { type: scirpt, start: [a] }"),
    "8:18: groups.g.resources.a.type: there is no resource type scirpt: did you mean script?",
  ],
  "a type of another kind": [
    group("a: { type: aws-az }"),
    "8:18: groups.g.resources.a.type: aws-az is a monitor type, not a resource type: use one of aws-vip, clash, script, " +
    "throwing",
  ],
  "an unknown option": [
    group(`a: { ${SCRIPT}, strat: [x] }`),
    "8:49: groups.g.resources.a.strat: is not a known key; did you mean start?",
  ],
  "a VIP with a prefix": [
    group("v1: { type: aws-vip, ip: 10.1.0.20/24, vpc: v, eni: eni-1 }"),
    "8:32: groups.g.resources.v1.ip: must be an address without a prefix length; write 10.1.0.20 instead",
  ],
  "an option that is missing": [
    group(`v1: { ${VIP} }`),
    "8:7: groups.g.resources.v1.eni: is missing: network interface",
  ],
  "an option that is missing for one server": [
    group(`v1: { ${VIP}, individually: { server2: { eni: eni-2 } } }`),
    "8:7: groups.g.resources.v1.eni: is missing for server1 (meaning of the key: network interface). Set the " +
    "key here for all servers, or under `individually.server1` for server1 alone",
  ],
  "overrides": [
    group(
      `v1: { ${VIP}, eni: eni-1, individually: { sever2: { eni: eni-2 }, server2: { enni: eni-2, type: x, eni: 4 } } }`,
    ),
    "8:79: groups.g.resources.v1.individually.sever2: there is no server sever2; did you mean server2?",
    "8:114: groups.g.resources.v1.individually.server2.enni: is not a known key; did you mean eni?",
    "8:127: groups.g.resources.v1.individually.server2.type: must be the same on all servers; move this key out of " +
    "`individually`, which accepts only type-specific options",
    "8:141: groups.g.resources.v1.individually.server2.eni: must be a string: put quotes around it (got 4)",
  ],
  "the plugin's own rules": [
    group("v1: { type: aws-vip, ip: 10.9.9.9, vpc: v, eni: eni-1, individually: { server2: { ip: 10.1.0.20 } } }"),
    "8:7: groups.g.resources.v1: ip: 10.9.9.9 lies in v; take one outside (server1)",
  ],
  "a plugin that throws": [
    group("a: { type: throwing }"),
    "8:7: groups.g.resources.a: the plugin's validate function failed: oh no",
  ],
  "a plugin with the name of a common key": [
    group("a: { type: clash }"),
    '8:18: groups.g.resources.a.type: the plugin "clash" declares an option named `monitor`, but Baton ' +
    "reserves that key for every resource; rename the option in the plugin",
  ],
  "deadlines and final actions": [
    group(`a: { ${SCRIPT}, activation: { timeout: 0s, retries: -1 }, deactivation: { finalAction: stop-group } }`),
    '8:72: groups.g.resources.a.activation.timeout: must be at least 100 ms (got "0s")',
    "8:85: groups.g.resources.a.activation.retries: must be at least 0 (got -1)",
    "8:120: groups.g.resources.a.deactivation.finalAction: must be one of none, stop-service, shutdown, reboot (got " +
    '"stop-group")',
  ],
  "a companion that is none": [
    group(`a: { ${SCRIPT}, monitor: { interval: 5s } }`),
    '8:49: groups.g.resources.a.monitor: Baton adds no monitor for resources of type "script"; remove this key, or ' +
    "define a monitor under the key `monitors`",
  ],
  "companion settings": [
    group(`v1: { ${VIP}, eni: eni-1, monitor: { deeep: true, timing: always, recovery: { target: LocalServer } } }`),
    "8:74: groups.g.resources.v1.monitor.deeep: is not a known key; did you mean deep?",
    "8:87: groups.g.resources.v1.monitor.timing: is not a known key; the known keys are interval, timeout, " +
    "retries, successes, startDelay, recovery, ip, settle, deep",
    "8:113: groups.g.resources.v1.monitor.recovery: in a resource's own monitor, `recovery.target` must be a " +
    "group or a resource; set it to the group g or one of that group's resources",
  ],
  "recovery targets": [
    monitor(
      "m: { type: aws-az, zone: z, recovery: { target: ap } }\n" +
        "  n: { type: aws-az, zone: z, recovery: { target: nat } }",
    ),
    "7:51: monitors.m.recovery.target: there is no group or resource ap; did you mean app?",
    '8:51: monitors.n.recovery.target: "nat" is the name of the tie-breaker in line 4, not of a group or resource; ' +
    "use `LocalServer`, `all groups`, or the name of a group or resource",
  ],
  "recovery of the server itself": [
    monitor("m: { type: aws-az, zone: z, recovery: { failovers: 1, finalAction: stop-group } }"),
    "7:54: monitors.m.recovery.failovers: is 1, but the recovery target is LocalServer (the server itself), which " +
    "can't be restarted in place or failed over; set this key to 0, or set `target` to a group or resource",
    "7:70: monitors.m.recovery.finalAction: stop-group requires a group; set `target` to a group or resource, or use " +
    "stop-service (which stops the Baton agent)",
  ],
  "active without a target": [
    monitor("m: { type: aws-az, zone: z, timing: active }"),
    "7:39: monitors.m.timing: `timing: active` requires a recovery target; set recovery.target to a group or " +
    "resource",
  ],
};

for (const [name, [text, ...lines]] of Object.entries(FILES)) {
  Deno.test(`config, bad file: ${name}`, async () => {
    assert.deepEqual(await problemsOf(text), lines.map((line) => `cluster.yaml:${line}`));
  });
}

Deno.test("config, bad file: the place is where the key or its value is written", () => {
  let looked = 0;
  for (const [text, ...lines] of Object.values(FILES)) {
    for (const problem of lines) {
      const match = /^(\d+):(\d+): ([^:]+): (.*)$/.exec(problem);
      const [, line, column, keyPath, message] = match ?? [];
      if (
        keyPath === undefined || keyPath.includes(" ") ||
        /^is missing|^the automatic monitor|^in a resource's own monitor, `recovery\.target` must be a group or a resource/
          .test(
            message ?? "",
          )
      ) continue;
      const written = text.split("\n")[Number(line) - 1] ?? "";
      const key = keyPath.split(".").at(-1) ?? "";
      const before = written.slice(0, Number(column) - 1);
      const atKey = written.slice(Number(column) - 1).replace(/^"/, "").startsWith(key);
      const inList = /^\d+$/.test(key) && /[[,]\s*$/.test(before);
      assert.ok(atKey || inList || before.trimEnd().endsWith(`${key}:`), `${problem}\n${written}`);
      looked++;
    }
  }
  assert.ok(looked > 40, `only ${looked} places were looked at`);
});

Deno.test("config, bad file: a server that is not in it", async () => {
  assert.deepEqual(await problemsOf(yaml(), { server: "server3" }), [
    "cluster.yaml:3:1: servers: there is no server server3; did you mean server1?",
  ]);
  assert.deepEqual(await problemsOf(yaml(), { server: "server2" }), []);
});

Deno.test("config, bad file: nesting that would end the parser is a problem", async () => {
  const [line, ...others] = await problemsOf("a: " + "[".repeat(100_000));
  assert.match(line ?? "", /^cluster\.yaml:\d+:\d+: can't be parsed as YAML/);
  assert.ok(others.every((other) => other.startsWith("cluster.yaml:")));
});

Deno.test("config, bad file: the number tells text, values, names, times, types and contradictions apart", async () => {
  const kinds: Readonly<Record<string, number>> = {
    "not YAML": 300,
    "a map for a value": 301,
    "a word that is nearly right": 301,
  };
  const numberOf = async (text: string) => {
    const error = await read(text).then(() => assert.fail(text), (thrown) => thrown);
    assert.ok(error instanceof ConfigError);
    // What an operator reads is the error itself.
    assert.match(String(error), /^cluster\.yaml:\d+:\d+: .+ \(explain \d+\)$/);
    return error.problems.map(({ code }) => code);
  };
  for (const [name, code] of Object.entries(kinds)) assert.deepEqual(await numberOf(FILES[name]![0]), [code], name);
  assert.deepEqual(await numberOf(yaml({ top: "survivor: server9" })), [302]);
  assert.deepEqual(await numberOf(yaml({ top: "timing: { detection: 8s, lease: 8s }" })), [303]);
  assert.deepEqual(await numberOf(group("app: { type: scirpt }")), [304]);
  assert.deepEqual(await numberOf(yaml({ top: "tieBreaker: any", quorum: "" })), [305]);
});
