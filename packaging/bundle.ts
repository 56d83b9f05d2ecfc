/**
 * Bundles the program into a directory of JavaScript: one file with everything that each start needs, and one for each
 * part that is loaded on first use. That way, only clusters that use AWS pay for loading its SDK.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { join, resolve } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { BuildError } from "./build_error.ts";
import { compact } from "./compact.ts";
import { outputTail, run } from "./program.ts";
import { withoutUnusedData } from "./unused_data.ts";

/** A bundle. */
export interface Bundle {
  /** The names of the files, the entry first. */
  files: string[];
  /** The bytes that every start loads, and all bytes. */
  eagerBytes: number;
  totalBytes: number;
  /** The names of the files that every start loads. */
  eager: string[];
  /** The directories of the npm packages whose code it includes. */
  packages: string[];
}

const BUNDLE_MS = 5 * 60_000;
const ENTRY = "main.js";
/** The other entry points, which are loaded by name: the worker threads for drop-ins and for the history. */
const THREADS = ["core/drop_ins/worker", "core/features/history/store_thread"];
/** Marks the files with the command that runs an agent, and with the parts of the features that it loads. */
const AGENT = /^\s*\/\/ core\/(?:cli\/run|features\/(?!setup)\w+\/(?:extension|launch|\w*routes?))\.ts$/m;
/** Matches the directory of a package in Deno's cache, in the comment that the bundler writes above each module. */
const PACKAGE = /(?<=^\/\/ ).*\/npm\/.*?\/\d+\.\d+\.\d+[^/\n]*(?=\/.*\.[cm]?js$)/gm;
/** Marks the files with the description of an AWS service. */
const SDK = /^\/\/ .*\/@aws-sdk\/client-.*\/schemas_0\.js$/m;
/** Matches a static import or re-export in the output of the bundler. */
const STATIC = /(?:^|[;\n])\s*(?:import|export)\b[^;"'()]*?["'](\.\/[^"']+\.js)["']/g;

/** Bundles `main.ts` of the repository at `root` into `directory` with the running Deno. */
export async function bundle(root: string, directory: string, env: Record<string, string>): Promise<Bundle> {
  const args = [
    "bundle",
    "--quiet",
    "--code-splitting",
    "--outdir",
    directory,
    "main.ts",
    ...THREADS.map((name) => `${name}.ts`),
  ];
  const bundled = await run(Deno.execPath(), args, { cwd: root, env, timeoutMs: BUNDLE_MS });
  if (bundled.status !== 0) throw new BuildError(`main.ts can't be bundled:\n${outputTail(bundled)}`);
  const texts = new Map<string, string>();
  for (const name of await scriptsIn(directory)) {
    texts.set(name, withPackedWasm(await Deno.readTextFile(join(directory, name))));
  }
  for (const name of [ENTRY, ...THREADS.map((thread) => `${thread}.js`)]) {
    if (!texts.has(name)) throw new BuildError(`the bundler did not write ${name} into ${directory}`);
  }
  const eager = eagerFiles(texts);
  const packages = [...new Set([...texts.values()].join("\n").match(PACKAGE))].map((path) => resolve(root, path))
    .sort();
  for (const [name, text] of texts) texts.set(name, compact(SDK.test(text) ? withoutUnusedData(text) : text));
  for (const [name, text] of texts) await Deno.writeTextFile(join(directory, name), text);
  const bytes = (names: Iterable<string>) => [...names].reduce((sum, name) => sum + texts.get(name)!.length, 0);
  return {
    files: [ENTRY, ...[...texts.keys()].filter((name) => name !== ENTRY).sort()],
    eager,
    packages,
    eagerBytes: bytes(eager),
    totalBytes: bytes(texts.keys()),
  };
}

/** Compresses the WebAssembly in a script. An executable has all of its scripts in memory, also those that it never loads. */
function withPackedWasm(script: string): string {
  const packed = script.replace(/"(AGFzbQ[\w+/=]+)"/g, (_, wasm: string) => {
    const bytes = brotliCompressSync(Buffer.from(wasm, "base64"), { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });
    return `unpackWasm(WasmBuffer.from("${bytes.toString("base64")}", "base64")).toString("base64")`;
  });
  return packed === script ? script : `import { Buffer as WasmBuffer } from "node:buffer";
import { brotliDecompressSync as unpackWasm } from "node:zlib";
${packed}`;
}

/** Returns the paths of the scripts in a directory and its subdirectories, with slashes. */
async function scriptsIn(directory: string, within = ""): Promise<string[]> {
  const names: string[] = [];
  for await (const { name, isDirectory } of Deno.readDir(join(directory, within))) {
    if (isDirectory) names.push(...await scriptsIn(directory, `${within}${name}/`));
    else if (name.endsWith(".js")) names.push(within + name);
  }
  return names;
}

/**
 * Returns the entry, the modules that it starts (the command line, or a host), the agent, and all of their direct and
 * indirect static imports.
 */
function eagerFiles(texts: ReadonlyMap<string, string>): string[] {
  const started = [...(texts.get(ENTRY) ?? "").matchAll(/\bimport\("\.\/(main-[^"]+\.js)"\)/g)].map((match) =>
    match[1]!
  );
  const agents = [...texts].filter(([, text]) => AGENT.test(text)).map(([name]) => name);
  if (agents.length === 0) throw new BuildError("no file of the bundle contains the command that runs an agent");
  const eager = [...new Set([ENTRY, ...started, ...agents])];
  for (const name of eager) {
    for (const match of (texts.get(name) ?? "").matchAll(STATIC)) {
      const imported = match[1]!.slice(2);
      if (texts.has(imported) && !eager.includes(imported)) eager.push(imported);
    }
  }
  return eager;
}
