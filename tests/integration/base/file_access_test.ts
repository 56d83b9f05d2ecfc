import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { inDirectory } from "../../kit/directory.ts";

const MODULE = new URL("../../../core/base/file_access.ts", import.meta.url).href;

// A named pipe without a reader blocks `open`, as a frozen disk does. The guard changes its whole process.
const PROGRAM = `
  import assert from "node:assert/strict";
  import { guardFileAccess } from ${JSON.stringify(MODULE)};
  guardFileAccess();
  for (let count = 0; count < 1_000; count++) Deno.writeTextFile("hung/pipe", "text");
  // Reads of this pipe hang like those of a dead mount point next to the file.
  const writer = Deno.openSync("mount", { read: true, write: true });
  for (let count = 0; count < 1_000; count++) Deno.readTextFile("mount");
  await Deno.writeTextFile("file", "a longer text", { mode: 0o600 });
  await Deno.writeTextFile("file", "one");
  await Deno.writeTextFile("file", " two", { append: true });
  await assert.rejects(Deno.writeTextFile("file", "", { createNew: true }), Deno.errors.AlreadyExists);
  await assert.rejects(Deno.writeTextFile("missing", "", { create: false }), Deno.errors.NotFound);
  assert.equal((await Deno.stat("file")).mode & 0o777, 0o600);
  assert.ok((await Deno.stat("hung/pipe")).isFifo);
  await crypto.subtle.digest("SHA-256", new Uint8Array(1));
  console.log(await Deno.readTextFile("file"));
  writer.close();
  Deno.exit();`;

Deno.test("file access: writes that hang delay only their directory's writes, and reads only their path's reads", () =>
  inDirectory(async (cwd) => {
    await Deno.mkdir(join(cwd, "hung"));
    execFileSync("mkfifo", [join(cwd, "hung", "pipe"), join(cwd, "mount")]);
    const options = { args: ["eval", "--no-config", PROGRAM], cwd, signal: AbortSignal.timeout(60_000) };
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), options).output();
    assert.equal(new TextDecoder().decode(stdout), "one two\n", new TextDecoder().decode(stderr));
  }));
