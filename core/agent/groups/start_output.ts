/**
 * Keeps the last lines of output from each resource's latest start, for the status. If a service starts but does not
 * work, they often show why.
 *
 * @module
 */
import type { ExecResult } from "../../os/exec_result.ts";
import { plainText } from "../../base/plain_text.ts";
import type { PluginContext } from "../../plugin/contract.ts";

/**
 * The output of a program that ran while a resource started.
 *
 * @api StartOutput
 */
export interface StartOutput {
  /** The program that was run. */
  program: string;
  /** The program's exit status. */
  status: number;
  /** When the program exited (ISO 8601). */
  at: string;
  /** Each entry is a line of output; the most recent line comes last. */
  lines: string[];
}

/** The longest line, in characters. Longer ones are cut. */
const MAX_LINE = 300;
/** The number of lines of both streams together. */
const MAX_LINES = 10;

/** The latest output for each resource. */
export class StartOutputs {
  readonly #latest = new Map<string, StartOutput>();

  /** The output by the name of the resource. */
  get view(): Record<string, StartOutput> {
    return Object.fromEntries(this.#latest);
  }

  /** Wraps the plugin context of a start, so that the output of its programs is recorded. */
  capturing<Context extends PluginContext>(resource: string, context: Context): Context {
    this.#latest.delete(resource);
    return {
      ...context,
      ran: (program, { status, lastLines = [] }) => this.#keepOutput(resource, program, status, lastLines),
      exec: async (command, options) => {
        const result = await context.exec(command, options);
        this.#keepOutput(resource, command[0], result.status, linesOf(result));
        return result;
      },
    };
  }

  #keepOutput(resource: string, program: string, status: number, output: readonly string[]): void {
    const lines = output.slice(-MAX_LINES).map((line) => plainText(line, MAX_LINE));
    this.#latest.set(resource, { program: plainText(program, MAX_LINE), status, at: new Date().toISOString(), lines });
  }
}

function linesOf({ lastLines, stdout, stderr }: ExecResult): string[] {
  return lastLines ?? `${stdout}\n${stderr}`.split("\n").filter((line) => line.trim() !== "");
}
