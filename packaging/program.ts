import { BuildError } from "./build_error.ts";

/** How to run a program. */
export interface RunOptions {
  cwd?: string;
  env?: Record<string, string>;
  /** The program is killed when it takes longer, in milliseconds. */
  timeoutMs: number;
}

/** The result of a program. */
export interface RunResult {
  status: number;
  stdout: string;
  stderr: string;
}

/**
 * Runs a program until it exits. A non-zero status is returned, not thrown. Throws a {@linkcode BuildError} if the
 * program does not exist.
 */
export async function run(program: string, args: readonly string[], options: RunOptions): Promise<RunResult> {
  const signal = AbortSignal.timeout(options.timeoutMs);
  let output: Deno.CommandOutput;
  try {
    output = await new Deno.Command(program, {
      args: [...args],
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      env: { NO_COLOR: "1", RUST_BACKTRACE: "0", ...options.env },
      stdin: "null",
      signal,
    }).output();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) throw new BuildError(`${program} is not installed, or not in PATH`);
    throw error;
  }
  const decoder = new TextDecoder();
  const stderr = decoder.decode(output.stderr);
  return {
    status: output.code,
    stdout: decoder.decode(output.stdout),
    stderr: signal.aborted ? `${stderr}\nit took longer than ${options.timeoutMs / 1_000} s and was killed` : stderr,
  };
}

/** Returns the last lines of a program's output, for a message. */
export function outputTail({ stdout, stderr }: RunResult, lines = 12): string {
  return (stderr.trim() || stdout.trim()).split("\n").slice(-lines).map((line) => `  ${line}`).join("\n");
}

/** The time for packing one file of a release, in milliseconds. */
const PACK_TIMEOUT_MS = 10 * 60_000;

/** Runs a program that packs the file `name`. Throws a {@linkcode BuildError} if it fails. */
export async function pack(name: string, [program, ...args]: readonly [string, ...string[]], cwd = "."): Promise<void> {
  const packed = await run(program, args, { cwd, timeoutMs: PACK_TIMEOUT_MS });
  if (packed.status !== 0) throw new BuildError(`${name} can't be packed:\n${outputTail(packed)}`);
}
