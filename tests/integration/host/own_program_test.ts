import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { keepOwnProgram, ownProgram, releaseOwnProgram } from "../../../core/os/own_program.ts";
import { inDirectory } from "../../kit/directory.ts";

/** Runs a test with a directory that has a program, and a link to it like the kernel's /proc/self/exe. */
function withProgram(body: (directory: string, state: string, exe: string) => Promise<void>): Promise<void> {
  return inDirectory(async (directory) => {
    try {
      const [program, exe, state] = [join(directory, "baton"), join(directory, "exe"), join(directory, "state")];
      await Deno.writeTextFile(program, "#!/bin/sh\necho first\n", { mode: 0o755 });
      await Deno.symlink(program, exe);
      await Deno.mkdir(state);
      await body(directory, state, exe);
    } finally {
      await releaseOwnProgram();
    }
  });
}

const run = async (program: string) =>
  new TextDecoder().decode((await new Deno.Command(program).output()).stdout).trim();

Deno.test("when run from source, the running executable is started, whatever has happened to its path", () => {
  assert.equal(ownProgram(), `/proc/${Deno.pid}/exe`);
});

Deno.test("the running executable keeps a link when its file is replaced, until the link is released", () =>
  withProgram(async (directory, state, exe) => {
    await Deno.writeTextFile(join(state, "running-1-2"), "of an earlier run");
    assert.equal(await keepOwnProgram(state, { exe, needed: true }), undefined);
    await Deno.writeTextFile(join(directory, "new"), "#!/bin/sh\necho second\n", { mode: 0o755 });
    await Deno.rename(join(directory, "new"), join(directory, "baton"));
    const names = [...Deno.readDirSync(state)].map(({ name }) => name);
    assert.equal(names.length, 1, "what an earlier run has left is removed");
    assert.equal(ownProgram(), join(state, names[0]!));
    assert.equal(await run(ownProgram()), "first");
    await releaseOwnProgram();
    assert.deepEqual([...Deno.readDirSync(state)], []);
  }));

Deno.test("a failure to keep a link to the executable is reported", () =>
  withProgram(async (_folder, state, exe) => {
    await Deno.remove(state);
    assert.match(await keepOwnProgram(state, { exe, needed: true }) ?? "", /No such file/);
  }));

/** Runs `body` with state directories on another file system than the program, and a module instance per agent. */
const withAgents = (body) =>
  withProgram(async (directory, _state, exe) => {
    const states = await Deno.makeTempDir({ dir: "/dev/shm", prefix: "baton-own-" });
    try {
      assert.notEqual(Deno.statSync(states).dev, Deno.statSync(directory).dev);
      const start = async (name, hostname = "a") => {
        const agent = await import(`../../../core/os/own_program.ts?${crypto.randomUUID()}`);
        await Deno.mkdir(join(states, name), { recursive: true });
        assert.equal(await agent.keepOwnProgram(join(states, name), { exe, needed: true, hostname }), undefined);
        assert.equal(dirname(agent.ownProgram()), directory);
        return agent;
      };
      await body(start, directory);
    } finally {
      await Deno.remove(states, { recursive: true });
    }
  });

Deno.test("an agent that stops leaves another agent of the same executable able to start its helpers", () =>
  withAgents(async (start) => {
    const [stopping, running] = [await start("one"), await start("two")];
    await stopping.releaseOwnProgram();
    assert.equal(await run(running.ownProgram()), "first");
  }));

Deno.test("servers that share the executable's directory keep their own links", () =>
  withAgents(async (start) => {
    const [stopping, running] = [await start("state", "a"), await start("state", "b")];
    await stopping.releaseOwnProgram();
    assert.equal(await run(running.ownProgram()), "first");
  }));

Deno.test("after a crash and an upgrade, an agent removes only its own link to the old executable", () =>
  withAgents(async (start, directory) => {
    const [crashed, running] = [await start("one"), await start("two")];
    await Deno.writeTextFile(join(directory, "new"), "#!/bin/sh\necho second\n", { mode: 0o755 });
    await Deno.rename(join(directory, "new"), join(directory, "baton"));
    assert.equal(await run((await start("one")).ownProgram()), "second");
    assert.equal(existsSync(crashed.ownProgram()), false);
    assert.equal(await run(running.ownProgram()), "first");
  }));
