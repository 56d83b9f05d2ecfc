/**
 * Builds the console from `core/console`. The result is committed, so that Baton runs from source without this step.
 * Run `deno task generate` after a change.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { BuildError } from "./build_error.ts";
import { outputTail, run } from "./program.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const SOURCE = join(ROOT, "core/console");
const BUNDLE_MS = 5 * 60_000;

/** The path of the result. */
export const BUILT: string = join(ROOT, "core/http/console/built.json");

/** Returns the text of the result: each file of the console by its name. */
export async function buildConsole(): Promise<string> {
  const args = ["bundle", "--quiet", "--platform=browser", "--minify", "main.tsx"];
  const script = await run(Deno.execPath(), args, { cwd: SOURCE, timeoutMs: BUNDLE_MS });
  if (script.status !== 0) throw new BuildError(`the console can't be bundled:\n${outputTail(script)}`);
  const read = (name: string) => Deno.readTextFile(join(SOURCE, name));
  const styles = await Promise.all(
    ["page.css", "overview/overview.css", "history/history.css", "setup/setup.css"].map(read),
  );
  const files = {
    "index.html": await read("index.html"),
    "icon.svg": await read("icon.svg"),
    "main.css": styles.join("").replace(/\s+/g, " "),
    "main.js": script.stdout,
  };
  return `${JSON.stringify(files, null, 2)}\n`;
}

if (import.meta.main) await Deno.writeTextFile(BUILT, await buildConsole());
