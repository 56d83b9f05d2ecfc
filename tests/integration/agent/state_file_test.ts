import assert from "node:assert/strict";
import { join } from "node:path";
import * as fc from "fast-check";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { StateError } from "../../../core/agent/state/state_directory.ts";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { inDirectory } from "../../kit/directory.ts";
import { withSlowSyncs } from "../../unit/agent/slow_syncs.ts";
import type { MachineFacts } from "../../../core/os/os.ts";
import { lacks } from "../../kit/needs.ts";
import { FILES, OWNER, recall, saveThree, stateOf, using } from "./state_files.ts";
import "../../kit/property_seed.ts";
import { until } from "../../kit/wait.ts";
import { masked, rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** Simulates a power failure right after a state was synced to one file, but before it reached the other. */
async function saveUneven(dir: string): Promise<{ latest: string; before: string }> {
  await using(dir, async (file) => {
    await file.save(stateOf(2));
    await file.save(stateOf(3));
  });
  const [before, latest] = FILES.map((name) => join(dir, name)) as [string, string];
  assert.notEqual(await Deno.readTextFile(latest), await Deno.readTextFile(before));
  return { latest, before };
}

Deno.test("a first start has no saved state and reports no problem", () =>
  inDirectory(async (dir) => {
    assert.deepEqual(await recall(join(dir, "deep", "new")), {
      state: emptyDurableState(),
      remembers: false,
      warnings: [],
    });
  }));

Deno.test("what was saved last is recalled", () =>
  inDirectory(async (dir) => {
    await saveThree(dir);
    assert.deepEqual(await recall(dir), { state: stateOf(3), remembers: true, warnings: [] });
  }));

Deno.test("a state that is shorter than those before leaves nothing of them in its file", () =>
  inDirectory(async (dir) => {
    await saveThree(dir);
    const shorter = emptyDurableState();
    await using(dir, async (file) => {
      await file.save(shorter);
      await file.save(shorter);
    });
    assert.deepEqual(await recall(dir), { state: shorter, remembers: true, warnings: [] });
    for (const name of FILES) JSON.parse(await Deno.readTextFile(join(dir, name)));
  }));

Deno.test("if the two files differ, the later state is used", () =>
  inDirectory(async (dir) => {
    await saveUneven(dir);
    assert.deepEqual(await recall(dir), { state: stateOf(3), remembers: true, warnings: [] });
  }));

Deno.test("a state is written to the file that does not have the latest, so an interrupted write loses nothing", async () => {
  await fc.assert(
    fc.property(fc.double({ min: 0, max: 0.999, noNaN: true }), (part) =>
      inDirectory(async (dir) => {
        const { latest, before } = await saveUneven(dir);
        const bytes = await Deno.readFile(latest);
        await Deno.writeFile(before, bytes.subarray(0, Math.floor(bytes.length * part)));
        const { state, remembers, warnings } = await recall(dir);
        assert.deepEqual(state, stateOf(3));
        assert.equal(remembers, true);
        assert.equal(warnings.length, 1);
        assert.match(JSON.stringify(warnings), /"state-unreadable".*state\.json is corrupt/);
        assert.equal((await Deno.stat(`${before}.torn`)).isFile, true);
        await using(dir, (file) => file.save(stateOf(4)));
        assert.deepEqual((await recall(dir)).state, stateOf(4));
      })),
    { numRuns: 40 },
  );
});

Deno.test("a changed byte anywhere in either file is never mistaken for the saved state", async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom(...FILES),
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      (name, at, change) =>
        inDirectory(async (dir) => {
          await saveThree(dir);
          const bytes = await Deno.readFile(join(dir, name));
          bytes[at % bytes.length]! ^= change;
          await Deno.writeFile(join(dir, name), bytes);
          try {
            const { state } = await recall(dir);
            assert.deepEqual(state, stateOf(3));
          } catch (error) {
            assert.ok(error instanceof StateError, String(error));
            assert.match(error.message, /belongs to|another version of Baton/);
          }
        }),
    ),
    { numRuns: 60 },
  );
});

Deno.test("damage that no interrupted write explains may hide a later state, so the state is loaded but not trusted", () =>
  inDirectory(async (dir) => {
    for (const text of ["null", "7", "[]", "{}", '{"format":"2"}']) {
      await saveThree(dir);
      await Deno.writeTextFile(join(dir, "state.json"), text);
      const { state, remembers, warnings } = await recall(dir);
      assert.deepEqual(state, stateOf(3), text);
      assert.equal(remembers, false);
      assert.equal(warnings.length, 1);
    }
    await saveThree(dir);
    await Deno.remove(join(dir, "state.before.json"));
    const { state, remembers, warnings } = await recall(dir);
    assert.deepEqual([state, remembers], [stateOf(3), false]);
    assert.deepEqual(warnings, [{ kind: "state-missing", path: join(dir, "state.before.json") }]);
  }));

Deno.test("with both files torn no state is trusted, and both files are named", () =>
  inDirectory(async (dir) => {
    await saveThree(dir);
    for (const name of FILES) await Deno.writeTextFile(join(dir, name), "{");
    const { state, remembers, warnings } = await recall(dir);
    assert.deepEqual(state, emptyDurableState());
    assert.equal(remembers, false);
    assert.equal(warnings.length, 2);
  }));

Deno.test("the very first state survives a crash right after it was synced", () =>
  inDirectory(async (dir) => {
    await using(dir, (file) => file.save(stateOf(1)));
    assert.deepEqual([...Deno.readDirSync(dir)].map(({ name }) => name).sort(), ["lock", "state.json"]);
    assert.deepEqual(await recall(dir), { state: stateOf(1), remembers: true, warnings: [] });
  }));

Deno.test("a failed write keeps the previous state, and is reported", () =>
  inDirectory(async (dir) => {
    const { latest, before } = await saveUneven(dir);
    await using(dir, async (file) => {
      await file.load();
      await Deno.remove(before);
      await Deno.mkdir(before);
      await assert.rejects(file.save(stateOf(4)));
    });
    await Deno.remove(before);
    await Deno.copyFile(latest, before);
    assert.deepEqual((await recall(dir)).state, stateOf(3));
  }));

Deno.test("the state of another server, or of another cluster, is refused with both names", () =>
  inDirectory(async (dir) => {
    await saveThree(dir);
    for (const owner of [{ cluster: "c", server: "server2" }, { cluster: "d", server: "server1" }]) {
      await assert.rejects(
        using(dir, (file) => file.load(), owner),
        (error: Error) =>
          error instanceof StateError &&
          error.message.includes(`belongs to server server1 of cluster c, not to ${owner.server} of ${owner.cluster}`),
      );
    }
  }));

Deno.test("a state counts as saved once its file is synced, and the first one once the directory is synced too", () =>
  inDirectory((dir) =>
    withSlowSyncs((ended) =>
      using(dir, async (file) => {
        for (const [epoch, data, directory] of [[1, 1, 1], [2, 2, 2], [3, 3, 2]] as const) {
          await file.save(stateOf(epoch));
          assert.deepEqual(ended, { data, folder: Deno.build.os === "windows" ? 0 : directory });
        }
      })
    )
  ));

Deno.test("a second agent with the same directory is refused while the first runs", (t) =>
  inDirectory(async (dir) => {
    const first = await StateFile.open(dir, OWNER);
    await wording(t, masked(await rejectionOf(StateFile.open(dir, OWNER))));
    first.close();
    (await StateFile.open(dir, OWNER)).close();
  }));

Deno.test("an agent in another process locks its directory until it dies, however it dies", () =>
  inDirectory(async (dir) => {
    const module = new URL("../../../core/agent/state/state_file.ts", import.meta.url).href;
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "eval",
        `const { StateFile } = await import(${JSON.stringify(module)});
         await StateFile.open(${JSON.stringify(dir)}, ${JSON.stringify(OWNER)});
         await Deno.stdout.write(new TextEncoder().encode("held"));
         await new Promise((resolve) => setTimeout(resolve, 20_000));`,
      ],
      stdin: "null",
      stdout: "piped",
      stderr: "null",
    }).spawn();
    const reader = child.stdout.getReader();
    try {
      assert.equal(new TextDecoder().decode((await reader.read()).value), "held");
      await assert.rejects(StateFile.open(dir, OWNER), /stop it first/);
    } finally {
      child.kill("SIGKILL");
      await child.status;
      await reader.cancel();
    }
    (await StateFile.open(dir, OWNER)).close();
  }));

Deno.test({
  name: "nobody else can read the state",
  ignore: Deno.build.os === "windows",
  fn: () =>
    inDirectory(async (dir) => {
      const directory = join(dir, "state");
      await saveThree(directory);
      assert.equal((await Deno.stat(directory)).mode! & 0o777, 0o700);
      for await (const { name } of Deno.readDir(directory)) {
        assert.equal((await Deno.stat(join(directory, name))).mode! & 0o777, 0o600, name);
      }
    }),
});

Deno.test("the error for a directory that can't be created names it and the remedy", () =>
  inDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "file"), "");
    await assert.rejects(
      StateFile.open(join(dir, "file"), OWNER),
      (error: Error) => error instanceof StateError && error.message.includes(join(dir, "file")),
    );
  }));

Deno.test({
  name:
    "a write that a slow disk still holds keeps the next agent out, and nothing is written after the folder was let go",
  ignore: Deno.build.os === "windows",
  fn: (t) =>
    inDirectory(async (dir) => {
      const first = await StateFile.open(dir, OWNER);
      await first.save(stateOf(1));
      await until("the other file", () => Deno.stat(join(dir, FILES[1])).then(() => true, () => false));
      const next = join(dir, FILES[1]);
      await Deno.remove(next);
      // Opening a pipe blocks until a reader opens it.
      assert.ok((await new Deno.Command("mkfifo", { args: [next] }).output()).success);
      const held = assert.rejects(first.save(stateOf(2)), /Invalid argument/);
      void first.close();
      await wording(t, masked(await rejectionOf(StateFile.open(dir, OWNER))));
      await wording(t, masked(await rejectionOf(first.save(stateOf(3)))));
      assert.match(await Deno.readTextFile(next), /"epoch":2/);
      await held;
      await first.close();
      await Deno.remove(next);
      await using(dir, async (second) => {
        assert.deepEqual((await second.load()).state, stateOf(1));
        await second.save(stateOf(7));
      });
      assert.deepEqual((await recall(dir)).state, stateOf(7));
    }),
});

Deno.test("a state that came with an image, a snapshot or a replaced volume is not trusted until one is written here", () =>
  inDirectory(async (dir) => {
    const on = async <T>(facts: MachineFacts, work: (file: StateFile) => Promise<T>): Promise<T> => {
      const file = await StateFile.open(dir, OWNER, () => facts);
      try {
        return await work(file);
      } finally {
        await file.close();
      }
    };
    const recallOn = (facts: MachineFacts) => on(facts, (file) => file.load());
    const old: MachineFacts = { instance: "i-0aaaaaaaa", uuid: "u1", installation: "m1", volumes: ["v1", "v2"] };
    await on(old, (file) => file.save(stateOf(1)));
    const same: MachineFacts[] = [
      old,
      // A weaker identifier may differ if a stronger one matches.
      { ...old, uuid: "u2", installation: "m2" },
      { ...old, volumes: ["v2", "v3"] },
      { uuid: "u1", installation: "m2", volumes: ["v1"] },
      { installation: "m1" },
      { volumes: ["v1"] },
    ];
    for (const facts of same) assert.equal((await recallOn(facts)).remembers, true, JSON.stringify(facts));
    const others: [MachineFacts, RegExp][] = [
      [
        { ...old, instance: "i-0bbbbbbbb" },
        /i-0aaaaaaaa.*i-0bbbbbbbb/,
      ],
      [{ uuid: "u2", installation: "m1", volumes: ["v1"] }, /UUID/],
      [{ installation: "m2" }, /machine-id/],
      [{ ...old, volumes: ["v3"] }, /serial number/],
      [{}, /image or snapshot/],
    ];
    for (const [facts, why] of others) {
      const { state, remembers, warnings } = await recallOn(facts);
      assert.deepEqual({ state, remembers }, { state: stateOf(1), remembers: false });
      assert.deepEqual(warnings.map(({ kind }) => kind), ["state-elsewhere"]);
      assert.match(JSON.stringify(warnings), why);
    }
    const here = { ...old, instance: "i-0bbbbbbbb" };
    await on(here, (file) => file.save(stateOf(2)));
    assert.deepEqual(await recallOn(here), { state: stateOf(2), remembers: true, warnings: [] });
  }));

Deno.test("a state that was written without machine identifiers is trusted on any machine", () =>
  inDirectory(async (dir) => {
    await using(dir, (file) => file.save(stateOf(1)));
    const file = await StateFile.open(dir, OWNER, () => ({ instance: "i-0aaaaaaaa", volumes: ["v1"] }));
    assert.equal((await file.load()).remembers, true);
    await file.close();
  }));

Deno.test({
  name: "a directory that others may write to is refused, with its owner, its mode and the fix",
  ignore: Deno.build.os === "windows",
  fn: () =>
    inDirectory(async (dir) => {
      const directory = join(dir, "state");
      await Deno.mkdir(directory);
      await Deno.chmod(directory, 0o777);
      await assert.rejects(StateFile.open(directory, OWNER), (error: Error) => {
        assert.ok(error instanceof StateError);
        assert.match(
          error.message,
          /state is owned by .* has mode 0777: it is world-writable.*`chmod go-w .*state`$/,
        );
        return true;
      });
      assert.deepEqual([...Deno.readDirSync(directory)], [], "nothing was opened there");
      await Deno.chmod(directory, 0o700);
      (await StateFile.open(directory, OWNER)).close();
    }),
});

Deno.test({
  name: "a symbolic link that was planted in the directory is never followed",
  ignore: Deno.build.os === "windows",
  fn: () =>
    inDirectory(async (dir) => {
      const [directory, victim] = [join(dir, "state"), join(dir, "victim")];
      await Deno.mkdir(directory);
      await Deno.writeTextFile(victim, "mine", { mode: 0o644 });
      for (const name of ["journal.jsonl", "lock", "state.next.json", "operator.token"]) {
        await Deno.symlink(victim, join(directory, name));
        await assert.rejects(
          StateFile.open(directory, OWNER),
          (error: Error) => error instanceof StateError && error.message.includes(`${name} is a symbolic link`),
        );
        await Deno.remove(join(directory, name));
      }
      assert.equal(await Deno.readTextFile(victim), "mine");
      assert.equal((await Deno.stat(victim)).mode! & 0o777, 0o644);
    }),
});

const OTHERS = "what another account has put into the folder is refused";

Deno.test({
  name: OTHERS,
  ignore: Deno.build.os === "windows" || lacks(OTHERS, "root", Deno.uid() === 0),
  fn: () =>
    inDirectory(async (dir) => {
      const path = join(dir, "state.json");
      await Deno.writeTextFile(path, "{}", { mode: 0o600 });
      await Deno.chown(path, 4_242, 4_242);
      await assert.rejects(StateFile.open(dir, OWNER), /state\.json is owned by .*4242.* and has mode 0600/);
    }),
});
