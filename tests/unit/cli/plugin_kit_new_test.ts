import assert from "node:assert/strict";
import { join } from "node:path";
import { newPlugin } from "../../../core/features/plugin_kit/new.ts";
import { inFolder } from "../agent/helpers.ts";

Deno.test("plugin new creates the directory for a script, and overwrites no script", () =>
  inFolder(async (directory) => {
    const dir = join(directory, "etc", "plugins"), script = join(dir, "disk.sh");
    assert.equal(await newPlugin(["disk.sh", "--dir", dir, "--json"]), 0);
    assert.match(await Deno.readTextFile(script), /^#!\/bin\/sh\n/);
    await Deno.writeTextFile(script, "mine");
    await assert.rejects(newPlugin(["disk.sh", "--dir", dir]), /disk\.sh/);
    assert.equal(await Deno.readTextFile(script), "mine");
  }));
