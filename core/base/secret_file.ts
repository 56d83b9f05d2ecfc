/** Reads a secret from a file that only the agent's account can access. */
import { Fault, type FaultCode } from "./fault.ts";
import { findUnsafePermissions } from "./ownership.ts";
import { makePrivateCommand } from "./private_files.ts";

/** Returns the text of the file. Rejects with a `Fault` that has `code`. */
export async function readSecretFile(path: string, code: FaultCode, signal: AbortSignal): Promise<string> {
  const unusable = (message: string, remedy: string): Fault =>
    new Fault(code, message, { symptom: "file-unusable", remedy });
  const bytes = await Deno.readFile(path, { signal }).catch((error: Error) => {
    const problem = error instanceof Deno.errors.NotFound ? "does not exist" : `can't be read (${error.message})`;
    throw unusable(`the secret file ${path} ${problem}`, "copy it to every server");
  });
  const exposure = await findUnsafePermissions(path);
  if (exposure !== undefined) throw unusable(`the secret file ${exposure.message}`, exposure.remedy);
  const fixCommand = await makePrivateCommand(path);
  if (fixCommand !== undefined) {
    throw unusable(`the secret file ${path} is readable by other accounts`, `run \`${fixCommand}\``);
  }
  // Windows PowerShell writes UTF-16.
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
}
