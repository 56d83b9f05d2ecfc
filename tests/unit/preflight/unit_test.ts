/** Tests the preflight findings about the agent's own systemd unit. */
import assert from "node:assert/strict";
import type { ClusterConfig } from "../../../core/config/config.ts";
import type { Os } from "../../../core/os/os.ts";
import { checkUnitProperties, unitFindings, type UnitProperties } from "../../../core/features/preflight/unit.ts";
import { unitText } from "../../../core/os/linux/systemd_unit.ts";

const GOOD: UnitProperties = {
  LoadState: "loaded",
  User: "",
  KillMode: "process",
  OOMPolicy: "continue",
  TimeoutStopUSec: "10min",
  RuntimeMaxUSec: "infinity",
  Restart: "always",
  RestartPreventExitStatus: "3",
};
const judge = (more: UnitProperties, longestMs = 120_000) =>
  checkUnitProperties("baton.service", { ...GOOD, ...more }, longestMs);

Deno.test("unit: the example unit passes, and a missing unit has no findings", () => {
  assert.deepEqual(judge({}).map(({ status }) => status), ["ok"]);
  assert.deepEqual(judge({ LoadState: "not-found" }), []);
  // Before systemd 243 there is no such property.
  assert.equal(judge({ OOMPolicy: undefined! })[0]!.status, "ok");
});

const cases: [UnitProperties, RegExp][] = [
  [
    { KillMode: "control-group" },
    /`KillMode=control-group`.*stop scripts.*`KillMode=process` in baton\.service/,
  ],
  [
    { KillMode: "mixed" },
    /`KillMode=mixed`.*background processes.*KillMode=process/,
  ],
  [{ OOMPolicy: "stop" }, /`OOMPolicy=stop`.*systemd stops.*OOMPolicy=continue/],
  [{ OOMPolicy: "kill" }, /`OOMPolicy=kill`.*kernel kills.*OOMPolicy=continue/],
  [{ TimeoutStopUSec: "1min 30s" }, /^with `TimeoutStopSec=1min 30s`, a group may take 2 min.*`TimeoutStopSec=180` in/],
  [{ RuntimeMaxUSec: "1d" }, /^with `RuntimeMaxSec=1d`, .*RuntimeMaxSec=infinity/],
  [
    { RestartPreventExitStatus: "" },
    /`Restart=always`.*`finalAction: stop-service`.*restart loop.*`RestartPreventExitStatus=3`/,
  ],
  [
    { RestartPreventExitStatus: "1 33", Restart: "on-failure" },
    /^with `Restart=on-failure`, .*RestartPreventExitStatus=3/,
  ],
  [
    { User: "baton" },
    /`User=baton`.*cgroup/,
  ],
];
for (const [properties, expected] of cases) {
  Deno.test(`unit: ${Object.entries(properties)[0]!.join("=")} is a warning with the correct setting`, () => {
    const [finding, ...more] = judge(properties);
    assert.deepEqual([finding?.status, more.length], ["warning", 0]);
    assert.match(`${finding!.message}; ${finding!.remedy}`, expected);
  });
}

Deno.test("unit: it passes if the agent is never restarted, or not after exit status 3", () => {
  assert.equal(judge({ Restart: "no", RestartPreventExitStatus: "" })[0]!.status, "ok");
  assert.equal(judge({ RestartPreventExitStatus: "2 3 SIGABRT" })[0]!.status, "ok");
});

Deno.test("unit: an unlimited stop timeout is long enough", () => {
  assert.equal(judge({ TimeoutStopUSec: "infinity" }, 1e9)[0]!.status, "ok");
});

const config = {
  groups: [{ resources: [{ deactivateTimeoutMs: 90_000 }, { deactivateTimeoutMs: 60_000 }] }],
} as unknown as ClusterConfig;

async function ask(answer: { status: number; stdout: string; stderr: string }, systemd = "/", name = "linux") {
  const asked: string[][] = [];
  const exec = (command: readonly string[]) => {
    asked.push([...command]);
    return Promise.resolve(answer);
  };
  const bounded = <T>(_ms: number, work: (signal: AbortSignal) => Promise<T>) => work(AbortSignal.timeout(5_000));
  const findings = await unitFindings({ config, os: { name, exec } as unknown as Os, bounded }, systemd);
  return { asked, findings };
}

Deno.test("unit: systemctl is asked, and the groups say how long a stop may take", async () => {
  const stdout = "LoadState=loaded\nUser=\nKillMode=process\nOOMPolicy=continue\nTimeoutStopUSec=2min\n";
  const { asked, findings } = await ask({ status: 0, stdout, stderr: "" });
  assert.equal(asked[0]!.slice(0, 2).join(" "), "systemctl show");
  assert.match(findings[0]!.message, /a group may take 2.5 min/);
});

Deno.test("unit: a failed query is unknown, and without systemd nothing is queried", async () => {
  const refused = { status: 1, stdout: "", stderr: "Failed to connect to bus\n" };
  const [finding] = (await ask(refused)).findings;
  assert.equal(finding!.status, "unknown");
  assert.match(finding!.message, /Failed to connect to bus/);
  assert.deepEqual(await ask(refused, "/nowhere"), { asked: [], findings: [] });
  assert.deepEqual(await ask(refused, "/", "simulated"), { asked: [], findings: [] });
});

Deno.test("unit: the example that users copy has the required settings", async () => {
  const text = await Deno.readTextFile(new URL("../../../examples/baton.service", import.meta.url));
  const of = (name: string) => new RegExp(`^${name}=(.*)$`, "m").exec(text)?.[1] ?? "";
  const properties = {
    KillMode: of("KillMode"),
    OOMPolicy: of("OOMPolicy"),
    TimeoutStopUSec: of("TimeoutStopSec"),
    Restart: of("Restart"),
    RestartPreventExitStatus: of("RestartPreventExitStatus"),
  };
  assert.ok(Object.values(properties).every((value) => value !== ""), JSON.stringify(properties));
  assert.deepEqual(judge({ ...properties, User: of("User") }).map(({ status }) => status), ["ok"]);
});

Deno.test("unit: the example is what baton install writes, and any path survives in it", async () => {
  const example = await Deno.readTextFile(new URL("../../../examples/baton.service", import.meta.url));
  assert.equal(unitText(["/usr/local/bin/baton", "run", "-c", "/etc/baton/cluster.yaml"]), example);
  assert.ok(unitText(["/a $b/%i", '$x"\nUser=%u']).includes('\nExecStart="/a $b/%%i" "$$x\\"\\nUser=%%u"\n'));
});

Deno.test("preflight: only an agent checks the unit in which it runs", async () => {
  const asked = [];
  const os = {
    name: "linux",
    ownService: () => Promise.resolve("own.service"),
    exec: (command) => (asked.push(command[2]), Promise.resolve({ status: 0, stdout: "", stderr: "" })),
  };
  const parts = { config: { groups: [] }, os, bounded: (_, work) => work(new AbortController().signal) };
  await unitFindings(parts, ".");
  await unitFindings({ ...parts, peers: {} }, ".");
  assert.deepEqual(asked, ["baton.service", "own.service"]);
});

Deno.test("unit: under SELinux, a program outside the bin directories is started through env", () => {
  const runtime = "/usr/lib/node_modules/baton-ha/node_modules/@deno/linux-x64-glibc/deno";
  const text = unitText([runtime, "run", "main.js", "run", "-c", "/etc/baton/cluster.yaml"], true);
  assert.ok(text.includes(`\nExecStart=/usr/bin/env "${runtime}" run main.js run -c`), text);
  assert.ok(text.includes(`\nExecReload=/usr/bin/env "${runtime}" run main.js reload -c`), text);
  const installed = ["/usr/local/bin/baton", "run"];
  assert.equal(unitText(installed, true), unitText(installed));
});
