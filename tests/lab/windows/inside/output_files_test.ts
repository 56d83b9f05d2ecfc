import assert from "node:assert/strict";
import { isTrusted, rightsOf } from "../../../../core/win32/security.ts";
import { activatingFor } from "../../../../core/os/programs.ts";
import { keepOutputFiles, MAX_FILE_BYTES } from "../../../../core/os/windows/output_files.ts";
import { IS_WINE, os, signal, test } from "./on_windows.ts";
import { sleep, until } from "../../../kit/wait.ts";

/** Keeps output files as an agent does, and runs start programs. */
function agentIn(directory: string, mark = `:${crypto.randomUUID()}:`) {
  const ended = new AbortController();
  const keeping = keepOutputFiles(directory, ended.signal);
  const env = { BATON_MARK: mark, BATON_RESOURCE: "app" };
  return {
    start: (...command: [string, ...string[]]) => activatingFor(mark, () => os.exec(command, { env, signal })),
    files: () => [...Deno.readDirSync(`${directory}\\output`)].map(({ name }) => `${directory}\\output\\${name}`),
    async [Symbol.asyncDispose]() {
      ended.abort();
      await Promise.all([keeping, os.killMarked(mark, signal)]);
    },
  };
}

test("the output of a start program is reported from its files, which the next start replaces", async (directory) => {
  await using agent = agentIn(directory);
  await Deno.writeTextFile(`${directory}\\a.bat`, "@echo one\r\n@echo two>&2\r\n@tool print 1 %1\r\n@exit /b 3");
  const { status, stdout, stderr, lastLines } = await agent.start(`${directory}\\a.bat`, "Größe");
  assert.deepEqual([status, stdout, stderr, lastLines], [3, "one\nGröße\n", "two\n", ["one", "Größe", "two"]]);
  await Deno.writeTextFile(`${directory}\\long`, `first\n${"middle\n".repeat(100_000)}last\n`);
  const long = await agent.start("cmd", "/c", "tool", "copy", "<", `${directory}\\long`);
  assert.deepEqual([long.stdout.slice(0, 5), long.lastLines!.at(-1), long.truncated], ["first", "last", true]);
  assert.equal(agent.files().length, 2);
  // Wine does not inherit permissions.
  const { allowed } = (await rightsOf(IS_WINE ? `${directory}\\output` : agent.files()[0]!))!;
  assert.deepEqual(allowed.filter(({ account }) => !isTrusted(account)), []);
});

test("a daemon writes on after its agent has exited, and a later agent bounds its file", async (directory) => {
  const mark = `:${crypto.randomUUID()}:`;
  await Deno.writeTextFile(
    `${directory}\\daemon.js`,
    `const has = (name) => [...Deno.readDirSync(import.meta.dirname)].some((one) => one.name === name);
    for (const [flag, text] of [["flood", "x".repeat(${MAX_FILE_BYTES + 1})], ["again", "again"], ["never"]]) {
      while (!has(flag)) await new Promise((resolve) => setTimeout(resolve, 50));
      console.log(text);
    }`,
  );
  await Deno.writeTextFile(`${directory}\\start.bat`, `@start "" /b "${Deno.execPath()}" run -A "%~dp0daemon.js"\r\n`);
  const earlier = `const { os, signal } = await import("${import.meta.resolve("./on_windows.ts")}");
    const { keepOutputFiles } = await import("${import.meta.resolve("../../../../core/os/windows/output_files.ts")}");
    const { activatingFor } = await import("${import.meta.resolve("../../../../core/os/programs.ts")}");
    keepOutputFiles(Deno.args[0], signal);
    const env = { BATON_MARK: "${mark}", BATON_RESOURCE: "app" };
    await activatingFor(undefined, () => os.exec([Deno.args[0] + "/start.bat"], { env, signal }));
    Deno.exit();`;
  assert.ok((await new Deno.Command(Deno.execPath(), { args: ["eval", earlier, directory] }).output()).success);
  const { name } = [...Deno.readDirSync(`${directory}\\output`)].find(({ name }) => name.includes("stdout"))!;
  const file = `${directory}\\output\\${name}`;
  await Deno.writeTextFile(`${directory}\\flood`, "");
  await until("the file is over its limit", () => Deno.statSync(file).size === MAX_FILE_BYTES + 2);
  await using agent = agentIn(directory, mark);
  await until("the file is emptied", () => Deno.statSync(file).size === 0);
  // Another start neither removes the daemon's files nor shares them.
  assert.equal((await agent.start("tool", "print", "1", "new")).stdout, "new\n");
  await Deno.writeTextFile(`${directory}\\again`, "");
  await until("the program writes again", () => Deno.statSync(file).size > 0);
  assert.equal(Deno.readTextFileSync(file).replaceAll("\0", ""), "again\n");
  await sleep(3_000);
  assert.ok(Deno.statSync(file).size > 0, "it is emptied again only when it has grown");
  // Wine does not report the attribute.
  if (!IS_WINE) assert.match((await os.exec(["fsutil", "sparse", "queryflag", file], { signal })).stdout, /is set as/);
});

test("a start program gets pipes if the state directory fails or hangs", async (directory) => {
  await using agent = agentIn(directory);
  const assertRuns = async () => assert.equal((await agent.start("tool", "print", "1", "up")).stdout, "up\n");
  await Deno.writeTextFile(`${directory}\\output`, "");
  await assertRuns();
  await Deno.remove(`${directory}\\output`);
  await Deno.mkdir(`${directory}\\output`);
  const [{ mkdir }, thawed] = [Deno, Promise.withResolvers<void>()];
  let calls = 0;
  Deno.mkdir = () => (calls++, thawed.promise);
  try {
    await assertRuns();
    await assertRuns();
    assert.deepEqual([calls, agent.files()], [1, []]);
  } finally {
    Deno.mkdir = mkdir;
    thawed.resolve();
  }
  await until(
    "a file has output",
    async () => (await assertRuns(), agent.files().some((file) => Deno.statSync(file).size > 0)),
  );
});
