import assert from "node:assert/strict";
import { builtIns } from "../../../plugins/mod.ts";
import { changeOf, keyChangeLine, keyChanges, runsTheSame } from "../../../core/config/change.ts";
import { readCluster } from "../../../core/config/cluster.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { RAW } from "../base/raw_text.ts";
import { readExample, withoutMirror } from "./examples.ts";

const VIP = withoutMirror(await readExample("guide-vip.yaml"));

async function read(text: string): Promise<ClusterConfig> {
  const file = { label: "c.yaml", path: "/c.yaml", baseDir: "/", text, digest: text, defaultStateDir: "/state" };
  return await readCluster(file, pluginLoader({ builtIns, dropInDirs: [] }));
}

async function change(from: string | RegExp, to: string, before = VIP) {
  const after = before.replace(from, to);
  assert.notEqual(after, before, `${from} is not in the file`);
  return changeOf(await read(before), await read(after));
}

Deno.test("change: comments, layout and explicit defaults affect no agent", async () => {
  assert.equal((await change("timing: standard", "timing:   standard # so")).reach, "nothing");
  assert.equal((await change("cluster: cluster", "cluster: cluster\nstatus: 127.0.0.1:7711")).reach, "nothing");
});

Deno.test("change: a running agent applies monitors, recovery rules, preferences and tie-breakers", async () => {
  for (const line of ["interval: 7s", "timeout: 9s", "startDelay: 1s", "retries: 4"]) {
    const found = await change("    type: aws-az\n", `    type: aws-az\n    ${line}\n`);
    assert.deepEqual([found.reach, found.monitors, found.groups], ["live", ["awsazw1"], []], line);
  }
  assert.equal((await change("zone: ap-northeast-1a", "zone: ap-northeast-1c")).reach, "live");
  assert.equal((await change("finalAction: shutdown", "finalAction: reboot")).reach, "live");
  const more = await change("monitors:\n", "monitors:\n  other: { type: aws-az, zone: ap-northeast-1c }\n");
  assert.deepEqual([more.reach, more.monitors], ["live", ["other"]]);
  const policy = await change(/ {2}failover1:.*\n/, "  failover1:\n    failback: auto\n");
  assert.deepEqual([policy.reach, policy.groups, policy.moves], ["live", ["failover1"], []]);
  const retries = await change("      awsvip1:\n", "      awsvip1:\n        activation: { retries: 9 }\n");
  assert.deepEqual([retries.reach, retries.groups, retries.moves], ["live", ["failover1"], []]);
  const tieBreaker = await change("10.0.10.100, ", "");
  assert.deepEqual([tieBreaker.reach, tieBreaker.tieBreakers], ["live", true]);
  assert.equal(more.tieBreakers, false);
});

Deno.test("change: a running agent applies groups, resources and servers, but a third vote needs a restart", async () => {
  const more = await change("groups:\n", "groups:\n  other: { resources: { s: { type: service, service: nginx } } }\n");
  assert.deepEqual([more.reach, more.groups, more.moves, more.down, more.refusals], ["live", ["other"], [], [], []]);
  const grown = await change(
    /servers: #([\s\S]*?individually:.*\n)( +)/,
    "servers:\n  server3: { interconnect: 10.0.110.11 }\n  # $1$2server3: { eni: eni-3 }\n$2",
  );
  assert.deepEqual([grown.reach, grown.added, grown.groups, grown.refusals], ["live", ["server3"], [], []]);
  const shrunk = await change(/quorum:\n.*\n/, "");
  assert.deepEqual([shrunk.reach, shrunk.refusals], ["agent", []]);
  const two = VIP.replace("groups:\n", "groups:\n  other: { resources: { s: { type: service, service: nginx } } }\n");
  for (
    const [from, to] of [
      ["s: { type: service, service: nginx }", "s: { type: script, start: [a], stop: [b] }"],
      ["s: { type: service, service: nginx }", "t: { type: service, service: nginx }"],
    ] as const
  ) assert.equal((await change(from, to, two)).reach, "groups", String(from));
  assert.equal((await change("other: {", "other: { startup: manual,", two)).reach, "agent");
  assert.equal((await change(/ {2}other: .*\n/, "", two)).reach, "live");
  assert.equal((await change("cluster: cluster", "cluster: cluster\nemergencyStop: reboot")).reach, "agent");
});

Deno.test("change: a change that is unsafe while both configurations are in use is refused, or needs its groups down", async () => {
  const refused = async (from: string | RegExp, to: string, why: RegExp) => {
    const { refusals } = await change(from, to);
    assert.equal(refusals.length, 1, `${from}: ${refusals.join("; ")}`);
    assert.match(refusals[0]!, why);
  };
  await refused("cluster: cluster", "cluster: other", /renamed .*cluster to other/);
  await refused("key: baton.key", "key: other.key", /baton key --add/);
  await refused(
    "cluster: cluster",
    "cluster: cluster\nstate: /elsewhere",
    /state directory/,
  );
  const replaced = await change("10.0.110.10 }", "10.0.110.99 }");
  assert.deepEqual([replaced.reach, replaced.replaced, replaced.refusals], ["live", ["server1"], []]);
  await refused(
    /quorum:\n.*\n/,
    "quorum: { s: { type: s3, bucket: my-votes } }\n",
    /2 changes .*removes the tie-breaker.*adds the witness/,
  );
  assert.deepEqual((await change("10.0.110.10 }", "[10.0.110.99, 10.0.110.10] }")).refusals, []);

  const timing = await change("timing: standard", "timing: fast");
  assert.deepEqual([timing.reach, timing.timing, timing.down, timing.warnings], ["live", true, [], []]);
  const two = VIP.replace("groups:\n", "groups:\n  other: { resources: { s: { type: service, service: nginx } } }\n");
  const gone = await change(/ {2}other: .*\n/, "", two);
  assert.deepEqual(gone.down.map(({ groups }) => groups), [["other"]]);
  const witness = VIP.replace(/quorum:\n.*\n/, "quorum: { s: { type: s3, bucket: my-votes } }\n");
  const moved = await change("my-votes", "other-votes", witness);
  assert.deepEqual([moved.refusals, moved.down.map(({ groups }) => groups)], [[], [["failover1"]]]);
  // The witness's records stay at the same location.
  for (const [from, to] of [["{ s: {", "{ votes: {"], ["my-votes", "my-votes, timeout: 900ms"]] as const) {
    const { reach, down, witness: changed } = await change(from, to, witness);
    assert.deepEqual([reach, down, changed], ["live", [], true]);
  }
  assert.match((await change("10.0.10.100, ", "")).warnings[0]!, /both sides .*tie-breaker/);
  // Removing or adding all tie-breakers can't leave servers with different ones. It only changes the number of votes.
  const [, tieBreakers] = /(quorum:\n.*\n)/.exec(VIP)!;
  assert.deepEqual((await change(tieBreakers!, "")).warnings, []);
  assert.deepEqual((await change("groups:\n", `${tieBreakers}groups:\n`, VIP.replace(tieBreakers!, ""))).warnings, []);
});

Deno.test("key changes: each changed key is one line, and order counts only where it has a meaning", () => {
  const before = "a: 1\nservers: { x: { p: 1 }, y: { p: 2 } }\nlist: [1, 2]\n";
  const after = "# new\na: 2\nservers: { y: { p: 2 }, x: { p: 1, q: { z: 3 } } }\nlist: [1, 3]\n";
  assert.deepEqual(keyChanges(before, after).map(keyChangeLine), [
    "~ a: 1 -> 2",
    "~ servers (order): x, y -> y, x",
    "+ servers.x.q.z: 3",
    "~ list: [1, 2] -> [1, 3]",
  ]);
  assert.deepEqual(keyChanges(after, after), []);
  const [old, next] = ["m: { pw: one, individually: { s: { pw: two } } }", "m: { pw: three }"];
  assert.deepEqual(keyChanges(old, next, new Set(["pw"])).map(keyChangeLine), [
    "~ m.pw: (secret) -> (secret)",
    "- m.individually.s.pw: (secret)",
  ]);
  assert.deepEqual(keyChanges("a: 1\nb: 2", "a: 1").map(keyChangeLine), ["- b: 2"]);
});

Deno.test("key changes: no value can hide a change from the reader, or imitate another line", () => {
  const after = 'start: "rm -rf /\\e[2K\\e[1A\\u009b2K"\nstop: |\n  a\n  + harmless: 1\n"k\\e[8m": 1\n';
  const lines = keyChanges("start: ls\n", after).map(keyChangeLine);
  assert.equal(lines.length, 3);
  for (const line of lines) assert.doesNotMatch(line, RAW);
  assert.match(lines[0]!, /^~ start: ls -> rm -rf \/ /);
});

Deno.test("change: options and timeouts of resources need their group down, but no agent restart", async () => {
  const moved = await change("ip: 10.1.0.20", "ip: 10.1.0.21");
  assert.deepEqual([moved.reach, moved.moves, moved.bearable], ["groups", ["failover1"], true]);
  // Another server's options stop nothing here.
  const one = await change(/(server2: \{ eni: eni-)\w+/, "$1abc");
  assert.deepEqual(one.movesOn, { server1: [], server2: ["failover1"] });
});

Deno.test("change: a resource that may have moved between groups names both groups; others name none", async () => {
  const file = (a: string, b: string) =>
    VIP.replace("groups:\n", `groups:\n  a: { resources: { ${a} } }\n  b: { resources: { ${b} } }\n`);
  const unit = (name: string, unit = name) => `${name}: { type: service, service: ${unit} }`;
  const script = (name: string, start = name, stop = "end") =>
    `${name}: { type: script, start: [${start}], stop: [${stop}] }`;
  const passes = async (before: string, after: string) => {
    const { givers, heirs } = changeOf(await read(before), await read(after));
    return `${givers}>${heirs}`;
  };
  const units = file(`${unit("x")}, ${unit("db")}`, unit("y"));
  assert.equal(await passes(units, file(unit("x"), `${unit("y")}, ${unit("other", "db.service")}`)), "a>b");
  assert.equal(await passes(units, file(unit("x"), `${unit("y")}, ${unit("db", "another")}`)), ">");
  assert.equal(await passes(units, file(unit("x"), `${unit("y")}, ${script("db")}`)), "a>b");
  const scripts = file(script("x"), script("y"));
  assert.equal(await passes(scripts, file(script("x", "one"), script("y", "two"))), "a,b>a,b");
  assert.equal(await passes(scripts, file(script("x", "x", "one"), script("y", "y", "two"))), ">");
  assert.equal(await passes(scripts, file(script("x", "one"), script("y"))), ">");
});

Deno.test("change: new permissions of a type affect the agents that run it", async () => {
  const allowed = (settings: string) => change("monitors:\n", `plugins: { ${settings} }\nmonitors:\n`);
  for (const settings of ["allow: { net: none }", "allow: { run: [ls] }", "allow: { env: HOME }", "memory: 100"]) {
    assert.equal((await allowed(`aws-az: { ${settings} }`)).reach, "agent", settings);
  }
  // No agent runs the type, or the permissions are unchanged.
  assert.equal((await allowed("other: { allow: { net: none } }")).reach, "live");
  assert.equal((await allowed("aws-az: { allow: { net: all, run: none }, memory: 256 }")).reach, "live");
});

Deno.test("change: timeouts and waits leave what a resource runs as it is", async () => {
  const resourceOf = async (keys) =>
    (await read(`cluster: c\nservers: { a: 10.0.0.1 }\ngroups: { g: { resources: { r: { ${keys} } } } }`)).groups[0]
      .resources[0];
  const [unit, script] = ["type: service, service: web", "type: script, start: [web], stop: [end]"];
  for (
    const [before, after, isSame] of [
      [unit, `${unit}, maintenanceWait: 90s`, true],
      [script, `${script}, activation: { timeout: 9s }`, true],
      [unit, unit.replace("web", "proxy"), false],
      [script, script.replace("web", "proxy"), false],
      [unit, script, false],
    ]
  ) assert.equal(runsTheSame(await resourceOf(before), await resourceOf(after), "a"), isSame, after);
});
