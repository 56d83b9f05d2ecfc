/**
 * Checks the syntax of the user-supplied monitor scripts (drop-ins) that a configuration uses.
 *
 * @module
 */
import { FAULT_CODES } from "../base/fault.ts";
import type { ClusterConfig } from "../config/config.ts";
import { ConfigError } from "../config/problem.ts";
import { exec } from "../os/exec.ts";
import { isScriptType, type RunParser } from "../plugin/script_types.ts";

const PARSE_TIMEOUT_MS = 10_000;

const run: RunParser = (command, { env }) => exec(command, { env, signal: AbortSignal.timeout(PARSE_TIMEOUT_MS) });

export async function syntaxErrors(monitors: ClusterConfig["monitors"]): Promise<{ type: string; message: string }[]> {
  const errors: { type: string; message: string }[] = [];
  for (const [type, plugin] of new Map(monitors.map(({ type, plugin }) => [type, plugin]))) {
    const message = isScriptType(plugin) ? await plugin.syntaxError(run) : undefined;
    if (message !== undefined) errors.push({ type, message });
  }
  return errors;
}

/** Throws a {@linkcode ConfigError} if a script has a syntax error. */
export async function assertSyntax({ path, monitors }: Pick<ClusterConfig, "path" | "monitors">): Promise<void> {
  const problems = (await syntaxErrors(monitors)).map(({ type, message }) => ({
    ...{ file: path, line: 1, column: 1, keyPath: "", code: FAULT_CODES.fileText },
    message: `the drop-in plugin "${type}" does not parse: ${message}`,
  }));
  if (problems.length > 0) throw new ConfigError(problems);
}
