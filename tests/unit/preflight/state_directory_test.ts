import assert from "node:assert/strict";
import { join } from "node:path";
import { machineFindings } from "../../../core/features/preflight/machine.ts";
import { inDirectory } from "../../kit/directory.ts";

const findingsFor = async (dir: string, running: boolean) => {
  const files = { stateDir: join(dir, "state"), keyFile: join(dir, "baton.key"), path: join(dir, "cluster.yaml") };
  return (await machineFindings(files, 60_000, running)).filter(({ subject }) => subject.startsWith("state "));
};
const names = (dir: string) => [...Deno.readDirSync(dir)].map(({ name }) => name);

Deno.test("preflight: a state directory that does not exist yet is tested, but not created", () =>
  inDirectory(async (dir) => {
    const found = await findingsFor(dir, false);
    assert.ok(found.length > 0 && found.every(({ code, message }) => code === null || /free/.test(message)));
    assert.deepEqual(names(dir), []);
    await Deno.mkdir(join(dir, "state"), { mode: 0o700 });
    await findingsFor(dir, false);
    assert.deepEqual(names(dir), ["state"], "one that is there stays");
  }));

Deno.test("preflight: a running agent does not recreate a state directory that was deleted", () =>
  inDirectory(async (dir) => {
    const [found] = await findingsFor(dir, true);
    assert.deepEqual([found?.status, found?.code], ["error", 308]);
    assert.match(found!.message, /is not writable/);
    assert.deepEqual(names(dir), []);
  }));

Deno.test("preflight: the state directory of an agent that starts during the check stays", () =>
  inDirectory(async (dir) => {
    const { mkdir } = Deno;
    Deno.mkdir = async (path, options) => {
      await mkdir(join(dir, "state"), { recursive: true, mode: 0o700 });
      await mkdir(path, options);
    };
    try {
      await findingsFor(dir, false);
    } finally {
      Deno.mkdir = mkdir;
    }
    assert.deepEqual(names(dir), ["state"]);
  }));
