import assert from "node:assert/strict";
import { Lateness } from "../../../sandbox/demo/lateness.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("lateness: the CPU wait times of processes are added up, including short-lived ones", () =>
  inDirectory(async (proc) => {
    const waited = async (pid: number | "thread-self", ms: number) => {
      await Deno.mkdir(`${proc}/${pid}`, { recursive: true });
      await Deno.writeTextFile(`${proc}/${pid}/schedstat`, `5000000 ${ms * 1_000_000} 7\n`);
    };
    await waited("thread-self", 1_000);
    const lateness = new Lateness(proc);
    assert.equal(lateness.totalMs, 0);
    await waited("thread-self", 1_010);
    await waited(7, 300);
    lateness.look([7]);
    assert.equal(lateness.totalMs, 310);
    await Deno.remove(`${proc}/7`, { recursive: true });
    lateness.look([7, 8]);
    assert.equal(lateness.totalMs, 310);
  }));

Deno.test("lateness: if the kernel does not report wait times, nothing is deducted", () =>
  inDirectory((proc) => {
    const lateness = new Lateness(proc);
    lateness.look([1]);
    assert.equal(lateness.totalMs, 0);
  }));
