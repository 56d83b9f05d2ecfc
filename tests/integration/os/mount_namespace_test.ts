import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exec } from "../../../core/os/exec.ts";
import { inDirectory } from "../../kit/directory.ts";
import { lacks } from "../../kit/needs.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/**
 * Runs a program in a mount namespace that ends with it. `$0/silent` is a FUSE file system whose server, this shell,
 * never reads a request. As with a dead NFS server, a process that accesses it hangs until it is killed.
 */
const IN_MOUNT_NAMESPACE = `mkdir "$0/silent" && exec 3<>/dev/fuse &&
mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hang "$0/silent" && "$@"`;

async function runInNamespace(directory: string, command: readonly string[], ms: number) {
  return await exec(["unshare", "-m", "sh", "-c", IN_MOUNT_NAMESPACE, directory, ...command], {
    signal: AbortSignal.timeout(ms),
  });
}

async function canUnshare(): Promise<boolean> {
  try {
    return (await inDirectory((directory) => runInNamespace(directory, ["true"], 5_000))).status === 0;
  } catch {
    return false;
  }
}

const NAME = "filesystem: real mounts, with processes that use them and a server that hangs";

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare, mount and /dev/fuse", await canUnshare()),
  fn: async (t) => {
    const program = fileURLToPath(new URL("./mount_program.ts", import.meta.url));
    const result = await inDirectory((directory) =>
      runInNamespace(directory, [Deno.execPath(), "run", "-A", program, directory], 90_000)
    );
    assert.equal(result.status, 0, result.stderr);
    const { said, preflight, late, ...saw } = JSON.parse(result.stdout);
    assert.deepEqual(saw, {
      before: "not-mounted",
      mounted: "normal",
      users: ["sleep (process guest)", "sleep (process reader)"],
      refused: "still-used",
      still: true,
      gone: true,
      guestSignal: "SIGTERM",
      readerSignal: "SIGTERM",
      strangerLives: true,
      goneBySwitch: true,
      freedBySwitch: [false, "SIGKILL"],
      copies: { none: [], left: ["sleep (process container)"], spared: [] },
      bound: "normal",
      unbound: true,
      silent: "disk-failed",
      soon: true,
      hangs: true,
      silentGone: true,
      mute: ["disk-failed", 1, "disk-failed", 1],
      muteGone: [false, 0],
      linked: ["/link resolves to /bound", false],
    });
    assert.deepEqual([preflight.length, late[0], late[1].length], [2, "given up", 1]);
    await wording(t, [...preflight, ...late[1], said[0].replace(/process \d+/g, "process PID")]);
  },
});
