/**
 * Runs the external programs of the labs, each with a deadline and a check of its exit status.
 *
 * @module
 */

/** The default timeout, which only a hanging command reaches. */
const TIMEOUT_MS = 20_000;

/** Runs a command and returns its output. Throws with its standard error if it fails. */
export async function run(command: readonly string[], input?: string, timeoutMs = TIMEOUT_MS): Promise<string> {
  const [program, ...args] = command;
  const child = new Deno.Command(program!, {
    args,
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
    signal: AbortSignal.timeout(timeoutMs),
  }).spawn();
  if (input !== undefined) {
    const writer = child.stdin.getWriter();
    await writer.write(new TextEncoder().encode(input));
    await writer.close();
  }
  const { code, stdout, stderr } = await child.output();
  if (code !== 0) {
    throw new Error(`"${command.join(" ")}" ended with ${code}: ${new TextDecoder().decode(stderr).trim()}`);
  }
  return new TextDecoder().decode(stdout);
}

/** Sends a signal to a process. A process that has already exited is no error. */
export function signalTo(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}

/** Milliseconds on a clock that all processes of this machine share. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

/** Yields the complete lines of a program's output. */
export async function* linesOf(output: ReadableStream<Uint8Array<ArrayBuffer>>): AsyncGenerator<string> {
  let rest = "";
  for await (const text of output.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}

/** Appends a program's output to a file as it comes. A file's own stream would hold it back until the program ends. */
export async function appendOutput(output: ReadableStream<Uint8Array>, path: string): Promise<void> {
  for await (const bytes of output) await Deno.writeFile(path, bytes, { append: true });
}
