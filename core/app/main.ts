/**
 * Dispatches the command line to the named command, and reports any error that it throws.
 *
 * @module
 */
import { nearest } from "../base/nearest.ts";
import { plainLines } from "../base/plain_text.ts";
import { type ListedCommand, print, printMessage, printToStderr, UsageError } from "../cli/command.ts";
import { COMMANDS, TASKS } from "./commands.ts";
import { COMPLETE } from "../cli/completion/protocol.ts";
import { asksJson } from "../cli/options.ts";
import { outputWritten } from "../cli/output_queue.ts";
import { styleFor } from "../base/style.ts";

/** Runs `baton` with `argv`. Returns the exit status. */
export async function main(argv: string[]): Promise<number> {
  const [first, ...rest] = argv;
  try {
    if (first === undefined || first === "--help" || first === "-h") {
      const { overview } = await import("../cli/help.ts");
      (first === undefined ? printToStderr : print)(overview(TASKS));
      return first === undefined ? 2 : 0;
    }
    if (first === COMPLETE) {
      return await (await import("../cli/completion/candidates.ts")).printCompletions(COMMANDS, rest);
    }
    const command = await find(first === "--version" ? "version" : first).load();
    if (rest.includes("--help") || rest.includes("-h")) {
      print(command.help);
      return 0;
    }
    return await command.run(rest);
  } catch (error) {
    return await reportError(error, asksJson(argv));
  } finally {
    await outputWritten();
  }
}

function find(name: string): ListedCommand {
  const command = COMMANDS.find((candidate) => candidate.name === name);
  if (command) return command;
  const suggestion = nearest(name, COMMANDS.map((candidate) => candidate.name));
  throw new UsageError(`unknown command ${name}${suggestion ? `; did you mean ${suggestion}?` : ""} (see baton help)`);
}

async function reportError(error: unknown, json: boolean): Promise<number> {
  // Loaded only when needed, because it imports the error classes of every package.
  const { failureOf, describeFailure } = await import("../cli/failure.ts");
  const failure = describeFailure(error);
  const { status, located } = failure;
  const text = plainLines(failure.text);
  if (json) {
    try {
      print(JSON.stringify(failureOf({ ...failure, text }), null, 2));
      return status;
    } catch {
      // Standard output is not writable, so fall back to standard error.
    }
  }
  // A message with a file and line number must begin with them, so that an editor can jump there.
  printMessage(located ? text : `${styleFor(Deno.stderr.isTerminal()).bad("error")}: ${text}`);
  return status;
}
