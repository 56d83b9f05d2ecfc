import assert from "node:assert/strict";
import { join } from "node:path";
import { MAX_FILE_BYTES } from "../../../core/config/document.ts";
import { defaultStateDir, loadConfig } from "../../../core/config/load.ts";
import { ConfigError } from "../../../core/config/problem.ts";
import { inDirectory } from "../../kit/directory.ts";
import { fakeLoader, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function withFile(content: Uint8Array | string, use: (path: string) => Promise<void>): Promise<void> {
  return inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    await Deno.writeFile(path, typeof content === "string" ? new TextEncoder().encode(content) : content);
    await use(path);
  });
}

/** Returns the error messages from loading a file, with its path replaced by `FILE`. */
async function loadErrors(path: string): Promise<string> {
  const error = await loadConfig(path, { plugins: fakeLoader }).then(() => assert.fail("it was loaded"), (e) => e);
  assert.ok(error instanceof ConfigError, String(error));
  return error.toString().replaceAll(path, "FILE");
}

Deno.test("config, load: paths in the file are relative to it", async () => {
  await withFile(yaml({ top: "key: keys/baton.key" }), async (path) => {
    const config = await loadConfig(path, { plugins: fakeLoader, server: "server1" });
    assert.equal(config.keyFile, join(path, "../keys/baton.key"));
    assert.equal(config.path, path);
    assert.match(config.digest, /^[0-9a-f]{64}$/);
  });
});

Deno.test("config, load: a byte order mark is no problem", async () => {
  await withFile("\ufeff" + yaml(), async (path) => {
    assert.equal((await loadConfig(path, { plugins: fakeLoader })).cluster, "c");
  });
});

Deno.test("config, load: all problems are in one error, a line each", async () => {
  await withFile(yaml({ top: "a: 1\nb: 2" }), async (path) => {
    const lines = (await loadErrors(path)).split("\n");
    assert.equal(lines.length, 2);
    assert.match(lines[0] ?? "", /^FILE:2:1: a: .*\(explain 301\)$/);
    assert.match(lines[1] ?? "", /^FILE:3:1: b: .*\(explain 301\)$/);
  });
});

Deno.test("config, load: a file that can't be read is a problem of the file", async (t) => {
  await withFile("", async (path) => {
    await Deno.remove(path);
    await wording(t, await loadErrors(path));
    await Deno.mkdir(path);
    await wording(t, await loadErrors(path));
  });
  await withFile(new Uint8Array([0x63, 0xff, 0xfe]), async (path) => {
    await wording(t, await loadErrors(path));
  });
  await withFile("#".repeat(MAX_FILE_BYTES + 1), async (path) => {
    await wording(t, await loadErrors(path));
  });
});

Deno.test("config, load: the default state directory follows each system's convention", () => {
  assert.equal(defaultStateDir("linux", () => "X"), "/var/lib/baton");
  assert.ok(defaultStateDir("windows", () => "D:\\Data").startsWith("D:\\Data"));
  assert.ok(defaultStateDir("windows", () => undefined).startsWith("C:\\ProgramData"));
});
