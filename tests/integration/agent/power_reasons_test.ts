/** The reason for a power action reaches the next agent. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import { PowerActions, PowerLog } from "../../../core/agent/power/power_actions.ts";
import { PowerReasons } from "../../../core/agent/power/power_reasons.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { inDirectory } from "../../kit/directory.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const WHY = {
  kind: "stop-failed",
  resource: "db",
  failure: { code: 1, message: "ctl ended with status 5: busy" },
} as const;

async function reported(dir: string, signal = new AbortController().signal): Promise<string[]> {
  const lines: string[] = [];
  await new PowerReasons(dir, "server1").report((reasons) => lines.push(...reasons.map(messageOf)), signal, 0);
  return lines;
}

Deno.test("power reasons: an agent's reason is kept until the next agent has had time to store it", () =>
  inDirectory(async (dir) => {
    await new PowerReasons(dir, "server1").save("reboot", WHY);
    const lines = await reported(dir, AbortSignal.abort());
    assert.match(lines.join(), /^The agent ordered a reboot of server1 at .*ctl ended with status 5: busy/);
    assert.deepEqual(await reported(dir), lines);
    assert.deepEqual(await reported(dir), []);
  }));

Deno.test("power reasons: a switch's reason is read even if it is incomplete, or others are unreadable", (t) =>
  inDirectory(async (dir) => {
    const files = new SwitchPidFiles(dir);
    const text =
      "format 1\naction shutdown\nresource db\ncommand ctl\nstatus 7\nstderr lock\nstderr held\nresource ip\ncom";
    await Deno.writeTextFile(files.reasonFileOf("a/b"), text);
    await Deno.utime(files.reasonFileOf("a/b"), 60, 60);
    await Deno.writeTextFile(files.reasonFileOf("later"), "format 2\naction reboot\n");
    await Deno.writeTextFile(join(dir, "power.reason"), "{");
    await wording(t, await reported(dir));
    assert.equal([...Deno.readDirSync(dir)].length, 2);
  }));

Deno.test("power reasons: a disk that hangs or fails does not prevent the action", () =>
  inDirectory(async (dir) => {
    const done: string[] = [];
    const os = { power: (action: string) => Promise.resolve(void done.push(action)) };
    for (const save of [() => new Promise<void>(() => {}), () => Promise.reject(new Error("full"))]) {
      const end = new PowerActions({ os }, await PowerLog.open(dir), () => [], { save });
      await end.execute({ do: "power", action: "reboot", reason: WHY });
    }
    assert.deepEqual(done, ["reboot", "reboot"]);
  }));
