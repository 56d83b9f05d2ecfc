import manifest from "../../deno.json" with { type: "json" };
import { DISTRIBUTION } from "../base/own_command.ts";
import type { Command } from "./command.ts";
import { JSON_HELP, readOptions } from "./options.ts";
import { printResult } from "./result.ts";

/** The version of this program. */
export const VERSION: string = manifest.version;

/** `baton version`. */
export const version: Command = {
  help: `baton version [--json]

Prints the version of Baton, its platform, and the version of its runtime.

${JSON_HELP}`,
  options: {},

  run(argv) {
    const options = readOptions("version", argv, version.options);
    printResult(options, versionData(), versionText);
    return Promise.resolve(0);
  },
};

/** Returns the version of this program and what it runs on, as data. */
function versionData(): object {
  return {
    version: VERSION,
    target: Deno.build.target,
    deno: Deno.version.deno,
    runtime: origin().trim() || "official",
  };
}

/** Returns the version of this program, and what it runs on. */
export function versionText(): string {
  return `baton ${VERSION} (${Deno.build.target}, deno ${Deno.version.deno}${origin()})`;
}

/**
 * Returns the origin of the runtime in this executable, unless it is the official one. The build writes `build.json`.
 */
function origin(): string {
  if (DISTRIBUTION !== "executable") return DISTRIBUTION === "package" ? " from npm" : "";
  const note: unknown = JSON.parse(Deno.readTextFileSync(new URL("./build.json", import.meta.url)));
  const { runtime } = note as { runtime: string };
  return runtime === "official" ? "" : ` ${runtime}`;
}
