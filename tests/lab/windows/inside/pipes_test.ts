import assert from "node:assert/strict";
import { atMost, delay } from "../../../../core/base/deadline.ts";
import { killProgram } from "../../../../core/os/windows/jobs.ts";
import { withProcess } from "../../../../core/os/windows/processes.ts";
import { spawn } from "../../../../core/os/windows/spawn.ts";
import { library } from "../../../../core/win32/library.ts";
import { stops } from "../../../integration/os/plan.ts";
import { os, signal, test } from "./on_windows.ts";

const events = library("kernel32", {
  CreateEventW: { parameters: ["buffer", "i32", "i32", "buffer"], result: "usize" },
  SetEvent: { parameters: ["usize"], result: "i32" },
  WaitForSingleObject: { parameters: ["usize", "u32"], result: "u32", nonblocking: true },
});
const suspension = library("ntdll", {
  NtSuspendProcess: { parameters: ["usize"], result: "u32" },
  NtResumeProcess: { parameters: ["usize"], result: "u32" },
});
const PROCESS_SUSPEND_RESUME = 0x800;

test("keepalives reach a dead man's switch while slow calls occupy every thread", async () => {
  const armed = await os.deadMansSwitch(stops([], 60_000));
  armed.alive(3_000);
  const event = events().CreateEventW(null, 1, 0, null);
  const length = 64 + 4 * navigator.hardwareConcurrency;
  const calls = Array.from({ length }, () => events().WaitForSingleObject(event, 60_000));
  try {
    const queued = Deno.stat(".");
    for (let round = 0; round < 25; round++) await delay(200, signal).then(() => armed.alive(3_000));
    assert.deepEqual([await atMost(0, queued), await atMost(0, armed.fired)], [false, false]);
    await armed.disarm();
    assert.equal(await armed.fired, false);
  } finally {
    events().SetEvent(event);
    await Promise.all(calls);
  }
});

test("a write to a suspended program waits without blocking, and loses nothing", async () => {
  const { pid, stdin, stdout, stderr } = await spawn(["tool", "copy"], { env: Deno.env.toObject() });
  withProcess(pid, PROCESS_SUSPEND_RESUME, suspension().NtSuspendProcess);
  const text = Array.from({ length: 300_000 }, (_, at) => at).join();
  const sent = new Blob([text]).stream().pipeTo(stdin);
  assert.equal(await atMost(500, sent), false);
  withProcess(pid, PROCESS_SUSPEND_RESUME, suspension().NtResumeProcess);
  assert.ok(await new Response(stdout).text() === text);
  await Promise.all([sent, stderr.cancel()]);
});

test("a write to a full pipe ends when it is aborted, or when the program exits", async () => {
  for (const isAborted of [true, false]) {
    const { pid, stdin, stdout, stderr, status } = await spawn(["tool", "sleep"], { env: Deno.env.toObject() });
    const writer = stdin.getWriter();
    const refused = assert.rejects(writer.write(new Uint8Array(3 << 20)));
    assert.equal(await atMost(200, refused), false);
    if (isAborted) await writer.abort().catch(() => {});
    killProgram(pid);
    await Promise.all([refused, status, stdout.cancel(), stderr.cancel()]);
  }
});
