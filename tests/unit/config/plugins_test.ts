import assert from "node:assert/strict";
import { pluginLoader } from "../../../core/config/context.ts";
import { ConfigError } from "../../../core/config/problem.ts";
import type { Plugin } from "../../../core/plugin/contract.ts";
import type { PluginModule } from "../../../core/plugin/registry.ts";
import type { PluginSettings } from "../../../core/plugin/settings.ts";
import { FAKE_TABLE, yaml } from "./fakes.ts";
import { fromText } from "./from_text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

/** The settings each type is loaded with, and the warnings. */
async function settings(plugins: string): Promise<{ of: Map<string, PluginSettings>; warnings: string[] }> {
  const of = new Map<string, PluginSettings>();
  const load = pluginLoader({ builtIns: FAKE_TABLE, dropInDirs: [] });
  const text = yaml({ top: plugins, monitors: "monitors: { az: { type: aws-az, zone: z } }" });
  const config = await fromText(text, (type, kind, given) => {
    of.set(type, given!);
    return load(type, kind);
  });
  return { of, warnings: config.warnings };
}

Deno.test("config, plugins: permissions reach the loader, and keywords stand for whole lists", async () => {
  const { of } = await settings(
    "plugins: { aws-az: { allow: { net: none, run: [sh, ls], read: all, env: PATH }, memory: 300 } }",
  );
  assert.deepEqual(of.get("aws-az"), {
    allow: { net: false, run: ["sh", "ls"], read: true, env: ["PATH"] },
    memoryMb: 300,
    stateDir: "/var/lib/baton/plugins",
  });
});

Deno.test("config, plugins: nothing is allowed by default, and settings for an unused type cause a warning", async (t) => {
  const { of, warnings } = await settings("plugins: { other: { allow: { run: [sh] } } }");
  assert.deepEqual(of.get("aws-az"), { allow: {}, memoryMb: 256, stateDir: "/var/lib/baton/plugins" });
  await wording(t, warnings);
});

Deno.test("config, plugins: a problem that a type finds in another process rejects the configuration, however late it arrives", async () => {
  const late: PluginModule = async () => {
    const { default: plugin } = await FAKE_TABLE.resource.script!();
    const validate = () => new Promise<string[]>((resolve) => setTimeout(resolve, 20, ["stop: can't stop that"]));
    return { default: { ...plugin, remote: { validate } } as Plugin };
  };
  const builtIns = { ...FAKE_TABLE, resource: { ...FAKE_TABLE.resource, script: late } };
  await assert.rejects(fromText(yaml(), pluginLoader({ builtIns, dropInDirs: [] })), /stop: can't stop that/);
});

Deno.test("config, plugins: unknown keys and values are problems with their place", async () => {
  const problems = async (plugins: string) => {
    const error = await settings(plugins).then(() => assert.fail(), (thrown) => thrown);
    assert.ok(error instanceof ConfigError);
    return error.toString();
  };
  assert.match(
    await problems("plugins: { a: { allow: { nets: all } } }"),
    /plugins\.a\.allow\.nets: .*did you mean net/,
  );
  assert.match(await problems("plugins: { a: { memory: 5 } }"), /plugins\.a\.memory: must be at least 96/);
  assert.match(await problems("plugins: { a: { allow: { run: [7] } } }"), /run: list entry 1 must be a string/);
});
