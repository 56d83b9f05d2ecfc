import assert from "node:assert/strict";
import { join } from "node:path";
import { listPlugins } from "../../../core/features/plugin_kit/list.ts";
import { newPlugin } from "../../../core/features/plugin_kit/new.ts";
import { testPlugin } from "../../../core/features/plugin_kit/test.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("plugin new creates the directory for a script, and overwrites no script", () =>
  inDirectory(async (directory) => {
    const dir = join(directory, "etc", "plugins"), script = join(dir, "disk.sh");
    assert.equal(await newPlugin(["disk.sh", "--dir", dir, "--json"]), 0);
    assert.match(await Deno.readTextFile(script), /^#!\/bin\/sh\n/);
    await Deno.writeTextFile(script, "mine");
    await assert.rejects(newPlugin(["disk.sh", "--dir", dir]), /disk\.sh/);
    assert.equal(await Deno.readTextFile(script), "mine");
  }));

Deno.test("plugin list shows a script's own options, and plugin test accepts the name of its type", () =>
  inDirectory(async (directory) => {
    const config = ["-c", join(directory, "cluster.yaml"), "--json"], { log } = console;
    let printed = "";
    console.log = (text: string) => void (printed = text);
    try {
      await newPlugin(["disk.sh", ...config]);
      await listPlugins(config);
      const { options } = JSON.parse(printed).types.find(({ type }) => type === "disk");
      assert.deepEqual(options, ["path", "normal", "warning", "unknown"]);
      assert.equal(await testPlugin(["disk", "--option", `path=${directory}`, ...config]), 0);
      await assert.rejects(testPlugin(["other", ...config]), /no file in .*plugins defines the type other/);
      await assert.rejects(testPlugin(["tcp", ...config]), /built-in/);
    } finally {
      console.log = log;
    }
  }));
