/** Loads a configuration with drop-in scripts, and runs its monitor. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Contexts } from "../../../core/agent/contexts.ts";
import { openConfig, SILENT_LOG } from "../../../core/cli/config_file.ts";
import { SCRIPT_TEMPLATES } from "../../../core/features/plugin_kit/script_templates.ts";
import { createOs } from "../../../core/os/mod.ts";

export async function load(directory, files, monitor, resource = '{ type: script, start: ["true"], stop: ["true"] }') {
  await Deno.mkdir(join(directory, "plugins"), { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(directory, "plugins", name), text, { mode: 0o644 });
  }
  const path = join(directory, "cluster.yaml");
  await Deno.writeTextFile(
    path,
    `cluster: c\nservers: { a: 10.0.0.1, b: 10.0.0.2, c: 10.0.0.3 }\nmonitors: { m: ${monitor} }\ngroups: { g: { resources: { r: ${resource} } } }`,
  );
  return await openConfig(path);
}

export async function check({ monitors: [monitor] }, server = "a") {
  const contexts = new Contexts(server, await createOs(), { callTimeoutMs: 60_000 }, () => SILENT_LOG, () => 60_000);
  const { status, message } = await monitor.plugin.check(contexts.of(monitor, new AbortController().signal));
  contexts.close();
  return [status, message];
}

/** Asserts the three verdicts of the template that `baton plugin new` writes. */
export async function checkTemplate(directory, extension) {
  const type = `of${extension.slice(1)}`, files = { [type + extension]: SCRIPT_TEMPLATES[extension] };
  const verdict = async (more) => await check(await load(directory, files, `{ type: ${type}${more} }`));
  const missing = join(directory, "no & echo $(more)!");
  assert.deepEqual(await verdict(`, path: '${directory}'`), ["normal", `${directory} exists`]);
  assert.deepEqual(await verdict(`, path: '${missing}'`), ["error", `${missing} does not exist`]);
  assert.match((await verdict("")).join(": "), /^unknown: .*\bpath option\b/);
}
