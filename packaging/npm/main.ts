/**
 * `main.ts [NEW_DIRECTORY]`: writes the content of the npm package, by default into `dist/npm`: the bundle, and a
 * launcher for it. Deno runs no TypeScript below `node_modules`.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { LAZY_IMPORTS, PACKAGE_FLAGS, RUNTIME_VARIABLES } from "../../core/base/own_command.ts";
import { bundle } from "../bundle.ts";
import { componentIn, licencesText } from "../release.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const [named] = Deno.args;
const directory = named ? resolve(named) : join(root, "dist", "npm");
const write = (name: string, text: string, mode = 0o644) => Deno.writeTextFile(join(directory, name), text, { mode });

// A named directory must be new, so that a mistyped name deletes nothing.
if (!named) await rm(directory, { recursive: true, force: true });
await Deno.mkdir(directory, { recursive: !named });
const { packages } = await bundle(root, directory, { DENO_TLS_CA_STORE: "mozilla,system" });
await write("baton.cjs", await Deno.readTextFile(new URL("./launcher.cjs", import.meta.url)), 0o755);
await write(
  "launcher.json",
  JSON.stringify({ flags: PACKAGE_FLAGS, lazy: LAZY_IMPORTS, variables: RUNTIME_VARIABLES }),
);
await write("package.json", JSON.stringify({ type: "module" }));
await write(RUNTIME_VARIABLES, "DENO_NO_UPDATE_CHECK=1\n");
await write("THIRD-PARTY-LICENSES.md", licencesText(await Promise.all(packages.map(componentIn))));
