/**
 * Diagnoses the `#!` line of a script. If the interpreter is missing, the system misleadingly reports that the script
 * itself does not exist. Code that starts or validates a script finds the real cause here.
 *
 * @module
 */
import { delimiter, join } from "node:path";

/** The maximum number of bytes read from the first line; Linux has the same limit. */
const MAX_LINE = 256;

/** A problem, worded as a clause, and its remedy. */
export interface InterpreterProblem {
  description: string;
  remedy: string;
  /** The interpreter, if it does not exist. */
  missing?: string;
}

/**
 * Returns what prevents a script from being started, or undefined when nothing does or when the file is not a readable
 * script. `program` is a path, or a name to look up in `searchPath`.
 */
export function interpreterProblem(
  program: string,
  searchPath = Deno.env.get("PATH") ?? "",
): InterpreterProblem | undefined {
  const path = program.includes("/")
    ? program
    : searchPath.split(delimiter).map((directory) => join(directory, program)).find(isThere) ?? program;
  const line = firstLine(path);
  if (line === undefined) return undefined;
  const [interpreter = "", option] = line.slice(2).trim().split(/\s+/);
  if (line.endsWith("\r")) {
    return {
      description: "its first line ends with a carriage return (a Windows line ending), " +
        (option === undefined
          ? `so its interpreter ${interpreter} is not found`
          : `so ${interpreter} receives "${option}\\r" instead of "${option}"`),
      remedy: `convert it to Unix line endings: sed -i 's/\\r$//' ${path}`,
    };
  }
  if (interpreter === "" || isThere(interpreter)) return undefined;
  return {
    description: `its interpreter ${interpreter} does not exist`,
    remedy: `install ${interpreter} on this server too, or correct the first line of ${path}`,
    missing: interpreter,
  };
}

/** Returns the first line of a file without its line end, when it begins with `#!`. */
function firstLine(path: string): string | undefined {
  if (Deno.build.os === "windows") return undefined;
  let file: Deno.FsFile | undefined;
  try {
    file = Deno.openSync(path);
    const bytes = new Uint8Array(MAX_LINE);
    const text = new TextDecoder().decode(bytes.subarray(0, file.readSync(bytes) ?? 0));
    const end = text.indexOf("\n");
    return text.startsWith("#!") ? text.slice(0, end < 0 ? undefined : end) : undefined;
  } catch {
    return undefined;
  } finally {
    file?.close();
  }
}

function isThere(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch (error) {
    // A path that can't be inspected may exist.
    return !(error instanceof Deno.errors.NotFound);
  }
}
