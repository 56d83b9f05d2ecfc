import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { writeCommand } from "../../../../core/os/simulated/commands.ts";
import { ticks } from "../../../../core/os/switch_lines.ts";
import { uptimeMs } from "../../../../core/os/machine_facts.ts";
import { activatingFor, watchPrograms } from "../../../../core/os/programs.ts";
import { startHost } from "../../../../core/drop_ins/host_pipe.ts";
import { Job, killProgram } from "../../../../core/os/windows/jobs.ts";
import { withProcess } from "../../../../core/os/windows/processes.ts";
import { library, wide } from "../../../../core/win32/library.ts";
import { programFinding } from "../../../../core/plugin/program_finding.ts";
import { planned, stops } from "../../../integration/os/plan.ts";
import { checkTemplate } from "../../../integration/plugins/drop_in_script.ts";
import { os, signal, test } from "./on_windows.ts";
import { assertNoticesStall } from "../../../integration/conformance/overdue_abort.ts";
import { sleep, until } from "../../../kit/wait.ts";

const stdoutOf = async (...command: [string, ...string[]]) => (await os.exec(command, { signal })).stdout;

test("a program gets its arguments and its input unchanged", async () => {
  const words = ["a b", "", 'say "x"', "C:\\a b\\", '\\"', "a&b|c^%PATH%", "größe 日本"];
  assert.deepEqual((await stdoutOf("tool", "print", "65001", ...words)).split("\n").slice(0, -1), words);
  assert.equal((await os.exec(["tool", "copy"], { stdin: "one\ntwo", signal })).stdout, "one\ntwo");
  assert.ok((await os.exec(["tool", "copy"], { stdin: "x".repeat(3 << 20), signal })).truncated);
});

test("a start program never runs if an overdue step aborts its start", async (directory) => {
  const flag = `${directory}\\flag`;
  const unwatch = watchPrograms({ begun() {}, ended() {} });
  await assertNoticesStall((own) =>
    activatingFor(undefined, () => os.exec(["cmd.exe", "/d", "/c", "mkdir", flag], { signal: own }))
  ).finally(unwatch);
  assert.ok(!existsSync(flag));
});

test("output in the code page of the console is understood", async () => {
  assert.equal(await stdoutOf("tool", "print", "1", "Größe über"), "Größe über\n");
});

test("a batch file gets its arguments and variables, and no argument becomes a command", async (directory) => {
  const file = `${directory}\\gen w.bat`;
  await Deno.writeTextFile(file, "@tool print 65001 %1 %2 %CLP_EVENT%\r\n@exit /b 7\r\n");
  const { status, stdout } = await os.exec(["env", "CLP_EVENT=A=B", file, "start", "a & echo b"], { signal });
  assert.deepEqual([status, stdout], [7, "start\na & echo b\nA=B\n"]);
  await assert.rejects(stdoutOf(file, '" & echo b'), /batch file arguments can't contain/);
  assert.match((await programFinding("app", "start", [file, "x".repeat(9_000)])).message, /Windows allows only 8191/);
  assert.equal((await programFinding("app", "start", [file])).status, "ok");
  await assert.rejects(stdoutOf("nowhere"), { symptom: "program-missing" });
});

test("the template of a batch file works as a drop-in monitor", (directory) => checkTemplate(directory, ".bat"));

test("a daemon outlives its program, and is found without its parent and its variables", async () => {
  const [mark, other] = [crypto.randomUUID(), crypto.randomUUID()];
  for (const one of [mark, other]) await os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: one }, signal });
  assert.match((await os.marked(mark, signal)).join(), /^tool.exe \(process \d+\)$/);
  assert.deepEqual(await os.killMarked(mark, signal), []);
  assert.equal((await os.marked(other, signal)).length, 1);
  await os.killMarked(other, signal);
});

test("a later agent finds the daemon of an earlier one", async () => {
  const mark = crypto.randomUUID();
  const earlier = `const { os, signal } = await import("${import.meta.resolve("./on_windows.ts")}");
    await os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: "${mark}" }, signal });
    Deno.exit();`;
  await new Deno.Command(Deno.execPath(), { args: ["eval", earlier] }).output();
  assert.equal((await os.marked(mark, signal)).length, 1);
  assert.deepEqual(await os.killMarked(mark, signal), []);
});

test("an aborted program is killed with its children, and the daemons of its group stay", async () => {
  const [env, late] = [{ BATON_MARK: crypto.randomUUID() }, new AbortController()];
  const left = () => os.marked(env.BATON_MARK, signal);
  await os.exec(["tool", "daemon", "x"], { env, signal });
  const daemon = (await left()).join();
  const hanging = os.exec(["tool", "hang", "x"], { env, signal: late.signal });
  await until("three processes run", async () => (await left()).length === 3);
  late.abort(new Error("too late"));
  await assert.rejects(hanging, /too late/);
  await until("only the daemon is left", async () => (await left()).join() === daemon);
  await os.killMarked(env.BATON_MARK, signal);
});

test("a program can be killed although the name of its job object is already in use", async () => {
  const { pid, status } = new Deno.Command("tool", { args: ["sleep"] }).spawn();
  const api = library("kernel32", { CreateMutexW: { parameters: ["buffer", "i32", "buffer"], result: "usize" } });
  api().CreateMutexW(null, 0, wide(`Global\\baton-${pid}`));
  using job = Job.create(pid);
  withProcess(pid, 0x1f_ffff, (process) => job.add(process));
  killProgram(pid);
  assert.equal((await status).code, 137);
});

test("unresponsive hosts don't occupy the threads for file I/O", async () => {
  const [length, pids] = [3 * navigator.hardwareConcurrency, [] as number[]];
  const start = (program: string) => startHost([program, "sleep"], Deno.env.toObject(), (pid) => pids.push(pid));
  const hosts = [...Array.from({ length }, () => start("tool")), start("nowhere")];
  const texts = Promise.all(
    hosts.flatMap(({ stdout, stderr }) => [stdout, stderr].map((one) => new Response(one).text())),
  );
  await until(`${length} processes have started`, () => Promise.resolve(pids.length === length));
  await Deno.stat(".");
  for (const host of hosts) host.kill();
  assert.deepEqual(await Promise.all(hosts.map(async ({ status }) => (await status).code)), [...pids.fill(137), 126]);
  assert.equal((await texts).join(""), "nowhere");
});

test("a dead man's switch executes a plan of any length when no keepalive comes, and none when it is disarmed", async (directory) => {
  const [mark, log] = [crypto.randomUUID(), `${directory}\\log`];
  const note = (word: string) => ["cmd", "/c", "echo", word, ">>", log] as const;
  const stop = [note("stop"), [...note("fails"), "&", "exit", "1"]] as const;
  const resources = [
    planned("ip", [note("address")], { address: true }),
    planned("app", stop, { programs: true, kill: [note("kill")] }),
  ];
  const plan = stops([], 60_000, { group: "g".repeat(100_000), mark, resources });
  await (await os.deadMansSwitch(plan)).disarm();
  await os.exec(["tool", "daemon", "x"], { env: { BATON_MARK: mark }, signal });
  const running = os.exec(["tool", "sleep"], { signal });
  const armed = await os.deadMansSwitch(plan);
  armed.alive(500);
  await armed.ended;
  assert.deepEqual((await Deno.readTextFile(log)).match(/\w+/g), [
    "address",
    "stop",
    "fails",
    "kill",
    "fails",
    "kill",
    "fails",
  ]);
  assert.deepEqual([(await running).status, await os.marked(mark, signal), armed.tied], [137, [], undefined]);
});

test("a dead man's switch on a machine too slow for its time limits is late, but leaves nothing", async (directory) => {
  const log = `${directory}\\log`;
  const off = [["cmd", "/c", "echo", "address", ">", log]] as const;
  const stop = [["cmd", "/c", "echo", "stop", ">", `${log}2`]] as const;
  const resources = [planned("ip", off, { address: true }), planned("app", stop)];
  const armed = await os.deadMansSwitch(stops([], 30_000, { resources, sharesMs: 1 }));
  armed.alive(1);
  await armed.ended;
  assert.match(await Deno.readTextFile(log) + await Deno.readTextFile(`${log}2`), /address\s+stop/);
});

test("a dead man's switch takes the last resort at its deadline, unless that has moved or its group is down", async (directory) => {
  const [power, later, pidFile] = ["power", "later", "pid"].map((name) => `${directory}\\${name}`);
  const reasonFile = `${directory}\\reason`;
  const lastResort = { action: "shutdown", ways: [writeCommand(power, "off")], withinMs: 1_000, later, reasonFile };
  const fire = async (stop: [string, ...string[]], isMoved: boolean) => {
    const plan = stops([stop], 30_000, { lastResort, pidFile, sharesMs: 3_000 });
    const armed = await os.deadMansSwitch(plan);
    await Deno.writeTextFile(pidFile, String(armed.pid));
    if (isMoved) await Deno.writeTextFile(later, `${armed.pid} ${ticks(uptimeMs() + 600_000)}`);
    armed.deadline!(3_000);
    armed.alive(1);
    return armed;
  };
  const go = `${directory}\\go`;
  const moved = await fire(["cmd", "/c", "if", "not", "exist", go, "exit", "1"], true);
  await sleep(4_000);
  await Deno.writeTextFile(go, "");
  await moved.ended;
  assert.deepEqual([await Deno.readTextFile(pidFile), existsSync(power)], ["down", false]);
  const failing = await fire(["cmd", "/c", "exit", "1"], false);
  await failing.ended;
  assert.deepEqual([await Deno.readTextFile(pidFile), await Deno.readTextFile(power)], [String(failing.pid), "off"]);
  assert.match(await Deno.readTextFile(reasonFile), /^format 1\naction shutdown\nresource r0\ncommand cmd\nstatus 1/);
});
