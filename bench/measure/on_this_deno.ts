/**
 * Runs the bundle of the executable on the Deno that runs the benchmarks. The npm package runs it the same way. An
 * executable that is built from the registries has an older runtime.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { PACKAGE_FLAGS } from "../../core/base/own_command.ts";
import { bundle } from "../../packaging/bundle.ts";

/** On this signal the program writes `agent.heapsnapshot` into its working directory. */
export const SNAPSHOT_SIGNAL = "SIGURG";

const PRELOAD = `Deno.addSignalListener("${SNAPSHOT_SIGNAL}", async () => {
  (await import("node:v8")).writeHeapSnapshot("unfinished");
  Deno.renameSync("unfinished", "agent.heapsnapshot");
});
`;

/** Returns the path of a program that substitutes for the executable. It is removed with `stack`. */
export async function onThisDeno(stack: AsyncDisposableStack): Promise<string> {
  const directory = await Deno.makeTempDir({ prefix: "baton-bundle-" });
  stack.defer(() => Deno.remove(directory, { recursive: true }));
  await bundle(fileURLToPath(new URL("../..", import.meta.url)), directory, {});
  const [preload, program] = [join(directory, "preload.js"), join(directory, "baton")];
  await Deno.writeTextFile(preload, PRELOAD);
  await Deno.symlink(Deno.execPath(), join(directory, "deno"));
  const flags = PACKAGE_FLAGS.join(" ");
  const script = `#!/bin/sh\nexec "\${0%/*}/deno" ${flags} --preload "\${0%/*}/preload.js" "\${0%/*}/main.js" "$@"\n`;
  await Deno.writeTextFile(program, script, { mode: 0o700 });
  return program;
}
