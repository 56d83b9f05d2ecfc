import assert from "node:assert/strict";
import { delay, withDeadline } from "../../../../core/base/deadline.ts";
import { programOf } from "../../../../core/os/windows/processes.ts";
import { WINDOWS_SERVICE } from "../../../../core/os/windows/service_install.ts";
import { PROCESSES_KEY, serviceProcesses } from "../../../../core/os/windows/service_processes.ts";
import { SERVICES_KEY } from "../../../../core/os/windows/service_settings.ts";
import { ENVIRONMENT_KEY, setInPath } from "../../../../core/os/windows/search_path.ts";
import { readTexts, readUnexpanded, writeValue } from "../../../../core/win32/registry.ts";
import { until } from "../../../kit/wait.ts";
import { IS_WINE, os, signal, test, wineTest } from "./on_windows.ts";
import { connectTcp } from "../../../../core/base/connect.ts";
import { connectionsIn, readTable } from "../../../../core/os/windows/connections.ts";
import { assertNoticesStall } from "../../../integration/conformance/overdue_abort.ts";

wineTest("the adapters are those that the lab has made", async () => {
  const nics = await os.nics(signal);
  assert.deepEqual(nics.map(({ name }) => name).sort(), ["eth0", "eth1"]);
  const { mac, link, addresses } = nics.find(({ name }) => name === "eth0")!;
  assert.deepEqual([mac, link], ["02:00:00:00:00:0a", true]);
  const own = addresses.filter(({ ip }) => !ip.startsWith("fe80"));
  assert.deepEqual(own, [{ ip: "10.9.0.1", prefix: 24 }, { ip: "fd00::a", prefix: 64 }]);
  await assert.rejects(os.addAddress("eth7", "10.9.0.7", signal), { symptom: "not-on-server" });
  // Wine can't change addresses. So a removal that succeeds has left the server's own address alone.
  await assert.rejects(os.addAddress("eth0", "10.9.0.7", signal), /Windows error 50\b/);
  await os.removeAddress("10.9.0.1", signal);
  await assertNoticesStall((own) => os.addAddress("eth0", "10.9.0.7", own));
});

wineTest("a ping succeeds or times out without blocking the event loop", async () => {
  const times: number[] = [];
  while (times.length < 21) {
    const startedMs = performance.now();
    assert.notEqual(await os.ping("10.9.0.1", 30_000, signal), null);
    times.push(performance.now() - startedMs);
  }
  console.log(`figure: a ping takes ${times.sort((a, b) => a - b)[10]!.toFixed(1)} ms`);
  const late = new AbortController();
  const waiting = os.ping("10.9.0.2", 100, late.signal);
  late.abort(new Error("too late"));
  await assert.rejects(waiting, /too late/);
  // As many as Deno has threads. They outlast the aborted call, whose library is unloaded at the end of this file.
  const dead = Array.from({ length: 4 * navigator.hardwareConcurrency }, () => os.ping("10.9.0.2", 2_000, signal));
  const disk = delay(300, signal).then(() => Deno.stat("."));
  assert.notEqual(await Promise.race([...dead, disk]), null, "a file has waited for a ping");
  assert.deepEqual(new Set(await Promise.all(dead)), new Set([null]));
});

test("starting and stopping a service are idempotent", async () => {
  for (const wanted of ["running", "running", "stopped", "stopped"]) {
    await (wanted === "running" ? os.startService : os.stopService)("service", signal);
    assert.equal(await os.serviceState("service", signal), wanted);
  }
  assert.equal(await os.serviceState("nothing", signal), "missing");
  await os.stopService("nothing", signal);
  await assert.rejects(os.startService("nothing", signal), { symptom: "not-on-server" });
  await os.exec(["sc", "create", "off", "binpath=", "nowhere.exe", "start=", "disabled"], { signal });
  await assert.rejects(os.startService("off", signal), /did not start: it is disabled/);
});

test("a service stays stopped if an overdue step aborts its start", async () => {
  await os.stopService("service", signal);
  await assertNoticesStall((own) => os.startService("service", own));
  assert.equal(await os.serviceState("service", signal), "stopped");
});

/** Wine does not keep what `sc failure` sets. `action`: 0 nothing, 1 a restart, 3 a program; the second one, after a minute. */
async function setRecovery(service: string, action: 0 | 1 | 3): Promise<void> {
  const value = new Uint8Array(Uint32Array.of(1, 0, 0, 2, 20, 0, 1, action, 60_000).buffer).toHex();
  const key = `HKLM\\${SERVICES_KEY}\\${service}`;
  await os.exec(["reg", "add", key, "/f", "/v", "FailureActions", "/t", "REG_BINARY", "/d", value], { signal });
}

wineTest("a service that Windows starts by itself is detected", async () => {
  assert.deepEqual(await os.selfStarts("service", signal), { atBoot: false, afterFailure: false, by: [] });
  await os.exec(["sc", "create", "eager", "binpath=", "nowhere.exe", "start=", "auto"], { signal });
  for (const action of [0, 1, 3] as const) {
    await setRecovery("eager", action);
    assert.deepEqual(await os.selfStarts("eager", signal), { atBoot: true, afterFailure: action > 0, by: ["eager"] });
  }
});

test("a service that does not stop is killed", async () => {
  await setRecovery("deaf-service", 1);
  await os.startService("deaf-service", signal);
  const late = new AbortController();
  const stopping = os.exec(os.stopServiceCommand("deaf-service"), { signal: late.signal });
  await until("the service is stopping", async () => await os.serviceState("deaf-service", signal) === "stopping");
  late.abort(new Error("too late"));
  await assert.rejects(stopping, /too late/);
  assert.equal((await os.exec(os.killServiceCommand("deaf-service"), { signal })).status, 0);
  await until("the service has stopped", async () => await os.serviceState("deaf-service", signal) === "stopped");
});

/** Starts the wrapper, and returns its processes. */
async function startWrapper(): Promise<number[]> {
  await os.startService("wrapper-service", signal);
  await until(
    "the service has three processes",
    async () => (await serviceProcesses("wrapper-service")).filter(isTool).length === 3,
  );
  return (await serviceProcesses("wrapper-service")).filter(isTool);
}
const isTool = (pid: number) => programOf(pid) === "tool.exe";

test("a stop of a service waits for all its processes and kills them, unless they may stay", async () => {
  const pids = await startWrapper();
  await os.stopService("wrapper-service", signal, { keepsLeftovers: true });
  await until("two processes are left", () => pids.filter(isTool).length === 2);
  await withDeadline(signal, 12_000, (within) => os.stopService("wrapper-service", within));
  assert.deepEqual(pids.filter(isTool), []);
});

test("another process kills what a service has left, but no unrelated process that has reused a PID", async () => {
  const pids = await startWrapper();
  await os.stopService("wrapper-service", signal, { keepsLeftovers: true });
  const services = new URL("../../../../core/os/windows/services.ts", import.meta.url);
  const kill = `import { killService } from "${services}";
    for (const name of ["wrapper-service", "service"]) await killService(name, AbortSignal.timeout(60_000));`;
  await writeValue(PROCESSES_KEY, "service", `${Deno.pid}:1`);
  const { status, stderr } = await os.exec([Deno.execPath(), "eval", kill], { signal });
  assert.equal(status, 0, stderr);
  assert.deepEqual(pids.filter(isTool), []);
});

wineTest("the agent is first in the order of a shutdown while it is installed", async () => {
  const [key, name] = ["SYSTEM\\CurrentControlSet\\Control", "PreshutdownOrder"];
  await writeValue(key, name, ["wuauserv", "gpsvc"]);
  for (let round = 0; round < 2; round++) await WINDOWS_SERVICE.install(["tool.exe", "service"], signal);
  assert.deepEqual(await readTexts(key, name), ["baton", "wuauserv", "gpsvc"]);
  await WINDOWS_SERVICE.uninstall(signal);
  assert.deepEqual(await readTexts(key, name), ["wuauserv", "gpsvc"]);
});

test("the machine and its boot have stable IDs", async (directory) => {
  const ids = async () => ({ boot: os.boot(), ...await os.facts(directory) });
  const first = await ids();
  assert.ok(first.boot && first.installation, JSON.stringify(first));
  assert.deepEqual(await ids(), first);
});

test("a client that has connected by name is found in the table of connections", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  // The Wine lab has neither a hosts file nor DNS. Its resolver accepts a short address, which that of Windows rejects.
  using client = await connectTcp(IS_WINE ? "127.1" : "localhost", listener.addr.port, signal);
  using _accepted = await listener.accept();
  const ports = connectionsIn(await readTable(signal), client.remoteAddr.hostname, []).map((row) =>
    row.field("dwLocalPort")
  );
  assert.equal(ports.filter(([high, low]) => (high! << 8 | low!) === listener.addr.port).length, 1);
});

test("a directory is added to PATH once, and only that one is removed", async () => {
  const before = await readUnexpanded(ENVIRONMENT_KEY, "Path");
  assert.match(before!, /system32/i);
  for (let round = 0; round < 2; round++) await setInPath("C:\\a b", true);
  assert.equal(await readUnexpanded(ENVIRONMENT_KEY, "Path"), `${before!.replace(/;$/, "")};C:\\a b`);
  await setInPath("c:\\A B", false);
  assert.equal(await readUnexpanded(ENVIRONMENT_KEY, "Path"), before!.replace(/;$/, ""));
});

test("an unmount succeeds where nothing is mounted", async (directory) => {
  for (const path of ["Q:", directory]) {
    assert.equal((await os.exec(os.volumes.unmountCommand(path), { signal })).status, 0, path);
  }
});

test("the processes of a service are named, unless it shares its process", async () => {
  await os.startService("service", signal);
  assert.match((await os.serviceMembers("service", signal)).join(), /^tool\.exe \(process \d+\)/);
  await os.stopService("service", signal);
  // It runs in svchost.exe on Windows and under Wine.
  assert.equal(await os.serviceState("EventLog", signal), "running");
  assert.deepEqual(await os.serviceMembers("EventLog", signal), []);
});
