import { Fault, FAULT_CODES } from "../../../base/fault.ts";

/** Returns the text of a receiver's `caFile`. Rejects with a `Fault`. */
export function readCaFile(path: string): Promise<string> {
  return Deno.readTextFile(path).catch((error: Error) => {
    const is = error instanceof Deno.errors.NotFound ? "does not exist" : `can't be read (${error.message})`;
    throw new Fault(FAULT_CODES.notification, `the caFile ${path} ${is}`, {
      symptom: "file-unusable",
      remedy: "copy it to every server",
    });
  });
}
