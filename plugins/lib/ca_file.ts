/** Reads the file that a monitor's option `caFile` names. */
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";

/** Returns the PEM text. Called for each request, so that a renewed certificate is used at once. */
export async function readCa(path: string): Promise<string> {
  const fault = (why: string, cause?: unknown) =>
    new Fault(FAULT_CODES.internal, `caFile ${path} ${why}`, {
      symptom: "file-unusable",
      uncertain: true,
      remedy: "set caFile to a PEM file that this server can read",
      cause,
    });
  let text: string;
  try {
    text = await Deno.readTextFile(path);
  } catch (error) {
    throw fault(`can't be read (${(error as Error).message})`, error);
  }
  if (!text.includes("-----BEGIN CERTIFICATE-----")) throw fault("contains no PEM certificate");
  return text;
}
