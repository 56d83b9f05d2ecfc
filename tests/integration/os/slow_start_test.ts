import assert from "node:assert/strict";
import { join } from "node:path";
import { exec } from "../../../core/os/exec.ts";
import { startInSession } from "../../../core/os/session.ts";
import type { Fault } from "../../../core/base/fault.ts";
import { inDirectory } from "../../kit/directory.ts";
import { lacks, succeeds } from "../../kit/needs.ts";

const signal = new AbortController().signal;
/** Takes a write lease (F_SETLEASE) on a file. Until its input ends, the kernel blocks other opens of the file. */
const HOLD =
  `$SIG{IO} = "IGNORE"; $| = 1; open(F, "<", $ARGV[0]) && fcntl(F, 1024, 1) or die $!; print "held"; alarm 20;
  <STDIN>`;

const HANGS = "a program whose file can't be read yet holds up nobody, and is given up in time";
Deno.test(HANGS, {
  ignore: lacks(HANGS, "perl on Linux", Deno.build.os === "linux" && await succeeds("perl", "-v")),
}, () =>
  inDirectory(async (directory) => {
    const script = join(directory, "start");
    await Deno.writeTextFile(script, "#!/bin/sh\n", { mode: 0o700 });
    const holder = new Deno.Command("perl", { args: ["-e", HOLD, script], stdin: "piped", stdout: "piped" }).spawn();
    const output = holder.stdout.getReader();
    try {
      assert.equal(new TextDecoder().decode((await output.read()).value), "held");
      const startedMs = performance.now();
      await assert.rejects(exec([script], { signal: AbortSignal.timeout(300) }), { name: "TimeoutError" });
      assert.ok(performance.now() - startedMs < 10_000, "the thread has waited for the file");
    } finally {
      await Promise.all([holder.stdin.close(), output.cancel(), holder.status]);
    }
  }));

Deno.test("a program is killed even before it leads its process group", async () => {
  for (let tries = 0; tries < 20; tries++) {
    const { child, kill } = startInSession(["sleep", "20"], { env: { PATH: "/usr/bin:/bin" } });
    kill();
    assert.equal((await child.status).signal, "SIGKILL");
  }
});

Deno.test("a program that does not start is a fault; one that ends with 126 or 127 is a result", () =>
  inDirectory(async (directory) => {
    const script = join(directory, "start");
    await Deno.writeTextFile(script, "#!/bin/sh\nnice /nowhere/else\n", { mode: 0o600 });
    const symptomOf = (options = {}) =>
      exec([script], { ...options, signal }).then(({ status }) => status, (fault: Fault) => fault.symptom);
    assert.equal(await symptomOf(), "program-not-executable");
    await Deno.chmod(script, 0o700);
    assert.equal(await symptomOf(), 127);
    assert.equal(await symptomOf({ cwd: join(directory, "nowhere") }), "command-failed");
    assert.equal((await exec(["sh", "-c", "env /nowhere/a.sh"], { signal })).status, 127);
    assert.equal((await exec(["sh", "-c", "nice /nowhere/a.sh"], { signal })).status, 127);
    await assert.rejects(exec(["/nowhere/it's prüf"], { env: { LC_ALL: "C" }, signal }), {
      symptom: "program-missing",
    });
    assert.equal((await exec(["pwd", "-P"], { cwd: "/usr", signal })).stdout, "/usr\n");
  }));
