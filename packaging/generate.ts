/**
 * `deno task generate`: regenerates the committed files that are derived from the source.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { BuildError } from "./build_error.ts";
import { outputTail, run } from "./program.ts";
import { referencePages } from "./reference.ts";
import { typesPage } from "./types_page.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const STEP_MS = 5 * 60_000;

async function deno(args: string[]): Promise<string> {
  const ran = await run(Deno.execPath(), args, { cwd: ROOT, timeoutMs: STEP_MS });
  if (ran.status !== 0) throw new BuildError(`deno ${args.join(" ")} failed:\n${outputTail(ran)}`);
  return ran.stdout;
}

await deno(["run", "-A", "packaging/console.ts"]);
await deno(["run", "-A", "packaging/plugin_types.ts"]);
await deno(["run", "-A", "packaging/api_shapes.ts"]);
await Deno.writeTextFile(`${ROOT}/docs/openapi.json`, await deno(["run", "-A", "main.ts", "schema", "--api"]));
await Deno.writeTextFile(`${ROOT}/examples/cluster.schema.json`, await deno(["run", "-A", "main.ts", "schema"]));
await Deno.mkdir(`${ROOT}/docs/reference`, { recursive: true });
const api = JSON.parse(await Deno.readTextFile(`${ROOT}/docs/openapi.json`));
for (const [name, text] of Object.entries(await referencePages(api))) {
  await Deno.writeTextFile(`${ROOT}/docs/reference/${name}`, text);
}
await Deno.writeTextFile(`${ROOT}/docs/types.md`, await typesPage());
await deno(["fmt", "--quiet"]);
