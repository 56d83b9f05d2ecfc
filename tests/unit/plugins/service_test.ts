import assert from "node:assert/strict";
import type { PreflightContext } from "../../../core/plugin/contract.ts";
import { memoryState } from "../../../core/plugin/state.ts";
import watch from "../../../plugins/service/monitor.ts";
import service from "../../../plugins/service/resource.ts";

/** The findings of a preflight about a stopped unit of systemd, of which `systemctl is-enabled` prints `enabled`. */
async function findingsText(enabled: string, os = {}, above: unknown[] = []): Promise<string> {
  const context = {
    name: "db1",
    above,
    options: { service: "db" },
    signal: new AbortController().signal,
    os: { name: "linux", serviceState: () => Promise.resolve("stopped"), ...os },
    exec: (command: readonly string[]) => {
      assert.deepEqual(command, ["systemctl", "is-enabled", "--", "db"]);
      return Promise.resolve({ status: 1, stdout: `${enabled}\n` });
    },
  };
  const findings = await service.preflight!(context as unknown as PreflightContext<{ service: string }>);
  return findings.map(({ status, code, message, remedy }) => `${status} ${code} ${message}; ${remedy}`).join("\n");
}

Deno.test("preflight of a service: what systemd would refuse to start, and what it starts by itself", async () => {
  assert.match(await findingsText("disabled"), /^ok null the service db is installed \(stopped\)/);
  assert.match(await findingsText("enabled"), /^warning 50 .* db .*at boot.*systemctl disable db/);
  for (const state of ["masked", "masked-runtime"]) {
    assert.match(await findingsText(state), /^error 5 .* db is masked.*systemctl unmask db/);
  }
});

Deno.test("preflight of a service: the units through which a boot starts it are named", async () => {
  const os = { selfStarts: () => Promise.resolve({ atBoot: true, by: ["db.socket"] }) };
  assert.match(
    await findingsText("disabled", os),
    /^warning 50 .*at boot \(through db.socket\).*only Baton should start .*, run: systemctl disable db.socket$/,
  );
});

Deno.test("preflight of a service: what Windows starts by itself", async () => {
  const onWindows = (starts: object) =>
    findingsText("", { name: "windows", selfStarts: () => Promise.resolve(starts) });
  assert.match(await onWindows({}), /^ok/);
  assert.match(await onWindows({ atBoot: true }), /^warning 50 .*at boot.*sc.exe config db start= demand/);
  assert.match(await onWindows({ afterFailure: true }), /^warning 50 .*after a failure.*sc.exe --% failure "db"/);
});

Deno.test("preflight of a service: dependents on Windows that start it, or that nothing starts again", async () => {
  const os = {
    name: "windows",
    selfStarts: () => Promise.resolve({ atBoot: true, afterFailure: true, by: ["Agent"] }),
    dependentServices: () => Promise.resolve(["Agent", "Reports"]),
  };
  const [boot, failure, left] = (await findingsText("", os, [{ type: "service", options: { service: "agent" } }]))
    .split("\n");
  assert.match(
    boot!,
    /^warning 50 .*through Agent.*; only Baton should start .*, run: sc.exe config Agent start= demand$/,
  );
  assert.match(failure!, /after a failure/);
  assert.match(left!, /^warning .*stops Reports.*service resource after db1/);
});

Deno.test("a running service is found, one that is starting or stopping is unknown, and any other is missing", async () => {
  const check = async (state: string) => {
    const os = { serviceState: () => Promise.resolve(state) };
    const context = { options: { service: "db" }, signal: new AbortController().signal, os };
    return (await service.check!(context as unknown as PreflightContext<{ service: string }>)).status;
  };
  assert.deepEqual(await Promise.all(["running", "starting", "stopping", "failed", "stopped", "missing"].map(check)), [
    "normal",
    "unknown",
    "unknown",
    "error",
    "error",
    "error",
  ]);
});

Deno.test("the watch of a service: a crash is an error at once, restarts by the manager only when they repeat", async () => {
  const state = memoryState();
  const check = async (health: string, restarts: number) => {
    const os = { serviceHealth: () => Promise.resolve({ state: health, detail: health, restarts }) };
    return (await watch.check({ options: { service: "db", restarts: 2 }, os, state } as never)).status;
  };
  const story = [
    ["running", 7, "normal"],
    ["changing", 7, "warning"],
    ["running", 8, "normal"],
    ["running", 9, "normal"],
    ["running", 10, "error"],
    ["changing", 10, "error"],
    // Baton has restarted it.
    ["running", 0, "normal"],
    ["idle", 0, "normal"],
    ["down", 0, "error"],
  ] as const;
  for (const [health, restarts, expected] of story) {
    assert.equal(await check(health, restarts), expected, `${health} after ${restarts}`);
  }
});

Deno.test("the permission to leave processes behind reaches the service's stop and the dead man's switch", async () => {
  const calls: unknown[] = [];
  const os = {
    stopService: (_name: string, _signal: unknown, how: unknown) => calls.push(how),
    killServiceCommand: () => ["kill"],
    stopServiceCommand: (_name: string, how: unknown) => calls.push(how),
  };
  const deactivation = { timeoutMs: 1, keepsLeftovers: true };
  const context = { options: { service: "db" }, os, deactivation, log: { info() {} } } as never;
  await service.deactivate(context);
  await service.stopPlan!(context);
  assert.deepEqual(calls, [deactivation, deactivation]);
});

Deno.test("the watch of a service quotes the log of the unit that is down", async () => {
  const os = {
    serviceHealth: () => Promise.resolve({ state: "down", unit: "db@1.service", detail: "failed", restarts: 0 }),
    serviceLog: (unit: string) => Promise.resolve(`${unit} has no space`),
  };
  const { message } = await watch.check({ options: { service: "db" }, os, state: memoryState() } as never);
  assert.match(message, /is failed; its log: “db@1.service has no space”$/);
});
