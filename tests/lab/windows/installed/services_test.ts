/** Dependencies, recovery actions and triggers of the service manager. Only for a disposable machine. */
import assert from "node:assert/strict";
import { delay, withDeadline } from "../../../../core/base/deadline.ts";
import { serviceProcesses } from "../../../../core/os/windows/service_processes.ts";
import { programOf } from "../../../../core/os/windows/processes.ts";
import service from "../../../../plugins/service/resource.ts";
import { until } from "../../../kit/wait.ts";
import { os, signal, test, wineLacks } from "../inside/on_windows.ts";
import { run } from "./administrator.ts";

/** The delay of the recovery action, and a time after which Windows would certainly have taken it. */
const [RESTART_MS, QUIET_MS] = [1_000, 5_000];

const within = () => AbortSignal.timeout(60_000);
const kill = async (name: string) =>
  assert.equal((await os.exec(os.killServiceCommand(name), { signal: within() })).status, 0);
const setRestart = (name: string) =>
  run("sc.exe", "failure", name, "reset=", "60", "actions=", `restart/${RESTART_MS}`);
const statesOf = (...services: { name: string }[]) =>
  Promise.all(services.map(({ name }) => os.serviceState(name, within())));
const allStop = (...services: { name: string }[]) =>
  until("the services have stopped", async () => (await statesOf(...services)).every((state) => state === "stopped"));

/** Creates `tool.exe VERB` as a service, with further options of `sc create`. */
async function create(verb: string, ...options: string[]) {
  const name = `trial-${crypto.randomUUID().slice(0, 8)}`;
  await run("sc.exe", "create", name, "binpath=", `tool.exe ${verb}`, ...options);
  return {
    name,
    start: () => os.startService(name, within()),
    async [Symbol.asyncDispose]() {
      await os.exec(os.killServiceCommand(name), { signal: within() });
      await run("sc.exe", "delete", name);
    },
  };
}

test("a dependent service ends with the stop and with the kill of the service that it needs", async () => {
  if (wineLacks("dependent services")) return;
  await using base = await create("service");
  await using dependent = await create("service", "depend=", base.name);
  for (const end of [(name: string) => os.stopService(name, within()), kill]) {
    await dependent.start();
    assert.deepEqual(await statesOf(base, dependent), ["running", "running"]);
    await end(base.name);
    await allStop(base, dependent);
  }
});

test("a dependent service that hangs in its stop is killed with the service that it needs", async () => {
  if (wineLacks("dependent services")) return;
  await using base = await create("service");
  await using dependent = await create("deaf-service", "depend=", base.name);
  await dependent.start();
  await assert.rejects(withDeadline(signal, QUIET_MS, (limit) => os.stopService(base.name, limit)));
  assert.deepEqual(await statesOf(base, dependent), ["running", "stopping"]);
  await kill(base.name);
  await allStop(base, dependent);
});

test("the preflight warns of a dependent service that starts automatically", async () => {
  if (wineLacks("dependent services")) return;
  await using base = await create("service");
  await using dependent = await create("service", "depend=", base.name, "start=", "auto");
  const findings = await service.preflight({ name: "app", options: { service: base.name }, os, signal: within() });
  assert.deepEqual(findings.map(({ status }) => status), ["warning", "warning"]);
  assert.ok(findings[0].remedy.includes(`sc.exe config ${dependent.name} start= demand`), findings[0].remedy);
});

test("a start removes the recovery actions", async () => {
  if (wineLacks("recovery actions")) return;
  await using one = await create("service");
  await setRestart(one.name);
  assert.match(await run("sc.exe", "qfailure", one.name), /RESTART/);
  await one.start();
  assert.doesNotMatch(await run("sc.exe", "qfailure", one.name), /RESTART/);
});

test("Windows does not restart a service that Baton has killed, although it restarts one that has crashed", async () => {
  if (wineLacks("recovery actions")) return;
  await using one = await create("deaf-service");
  const processOf = async () => (await os.serviceHealth(one.name, within())).run;
  await one.start();
  await setRestart(one.name);
  const first = await processOf();
  await run("taskkill.exe", "/f", "/pid", first);
  await until("the service has a new process", async () => ![undefined, first].includes(await processOf()));
  await kill(one.name);
  await allStop(one);
  await delay(QUIET_MS, signal);
  assert.deepEqual(await statesOf(one), ["stopped"]);
});

/** Starts a service, applies `change` to it, and returns whether a kill counts as a fence. */
async function isFencedByKill(change: (name: string) => Promise<unknown>): Promise<boolean> {
  await using one = await create("service");
  await one.start();
  await change(one.name);
  const pids = await serviceProcesses(one.name);
  assert.notDeepEqual(pids, []);
  const fence = os.serviceFence(one.name, `:${crypto.randomUUID().replaceAll("-", "")}:`);
  await fence.refresh("running", within());
  if (!fence.kill()) return false;
  await until("the processes have ended", () => pids.every((pid) => programOf(pid) === undefined));
  await allStop(one);
  return true;
}

test("a kill fences a service that has its own process", async () => {
  assert.equal(await isFencedByKill(() => Promise.resolve()), true);
});

test("a kill does not fence a service that Windows may start again", async () => {
  if (wineLacks("recovery actions and start triggers")) return;
  assert.equal(await isFencedByKill(setRestart), false);

  assert.equal(await isFencedByKill((name) => run("sc.exe", "triggerinfo", name, "start/networkon")), false);
});

test("the kill command removes a start trigger", async () => {
  if (wineLacks("start triggers")) return;
  await using one = await create("service");
  await one.start();
  await run("sc.exe", "triggerinfo", one.name, "start/networkon");
  assert.equal((await os.selfStarts(one.name, within())).onTrigger, true);
  await kill(one.name);
  assert.equal((await os.selfStarts(one.name, within())).onTrigger, undefined);
});
