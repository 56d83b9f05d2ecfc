/**
 * `deno task generate`: renews the files that are made from the source, and committed.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { BuildError } from "./build_error.ts";
import { lastWords, run } from "./program.ts";
import { referencePages } from "./reference.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const STEP_MS = 5 * 60_000;

async function deno(args: string[], env: Record<string, string> = {}): Promise<string> {
  const ran = await run(Deno.execPath(), args, { cwd: ROOT, env, timeoutMs: STEP_MS });
  if (ran.status !== 0) throw new BuildError(`deno ${args.join(" ")} failed:\n${lastWords(ran)}`);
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
// The test that compares the page of the types also writes it.
await deno(["test", "-A", "--no-check", "tests/unit/plugins/types_doc_test.ts"], { BATON_WRITE_TYPES: "1" });
await deno(["fmt", "--quiet"]);
