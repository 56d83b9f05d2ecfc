import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { withEnv } from "../variables.ts";
import { cached, sha256Of } from "../../../../packaging/registries.ts";
import { inDirectory } from "../../../kit/directory.ts";

/** Puts a fake npm client first on the PATH. It "downloads" a prepared archive, or fails. */
function withNpm(script: string, work: (directory: string, sha256: string) => Promise<void>): Promise<void> {
  return inDirectory(async (directory) => {
    const [bin, into] = [join(directory, "bin"), join(directory, "into")];
    for (const path of [bin, into, join(directory, "package")]) await Deno.mkdir(path);
    await Deno.writeTextFile(join(directory, "package", "tool"), "the tool");
    const packed = join(directory, "ready");
    const { success } = await new Deno.Command("tar", { args: ["-czf", packed, "-C", directory, "package"] }).output();
    assert.ok(success);
    await Deno.writeTextFile(join(bin, "npm"), `#!/bin/sh\n${script.replaceAll("READY", packed)}\n`, { mode: 0o755 });
    const sha256 = await sha256Of(packed);
    await withEnv({ PATH: `${bin}:${Deno.env.get("PATH")}`, XDG_CACHE_HOME: into }, () => work(into, sha256));
  });
}

const FROM = { spec: "tool@1.2.3", path: "package/tool" };
const FILE = { name: "tool", sha256: createHash("sha256").update("the tool").digest("hex") };

Deno.test("a file is extracted only from the expected package, and again if the cache is corrupt", () =>
  withNpm("cp READY tool-1.2.3.tgz", async (_, sha256) => {
    const logged: string[] = [];
    const get = (from = {}, file = {}) =>
      cached({ ...FILE, from: { ...FROM, sha256, ...from }, ...file }, (line) => logged.push(line));
    await Deno.writeTextFile(await get(), "damaged");
    for (const path of [await get(), await get()]) assert.equal(await Deno.readTextFile(path), "the tool");
    assert.equal(logged.length, 2);
    await Deno.remove(await get());
    await assert.rejects(get({ sha256: "other" }), /: tool@1\.2\.3 has the SHA-256 \w+, not other/);
    await assert.rejects(get({}, { sha256: "other" }), /tool from tool@1\.2\.3 has the SHA-256/);
    await assert.rejects(get({ path: "package/gone" }), /package\/gone" failed/);
  }));

Deno.test("npm's error output is passed on", () =>
  withNpm(
    "echo E404 not in the registry >&2; exit 1",
    (_, sha256) =>
      assert.rejects(
        cached({ ...FILE, from: { ...FROM, sha256 } }, () => {}),
        /npm pack tool@[^]*E404 not in the registry/,
      ),
  ));
