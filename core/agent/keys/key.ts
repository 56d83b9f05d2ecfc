/**
 * Reads, validates and generates the cluster key, the secret with which the servers authenticate each other.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { type Account, adviceFor, findUnsafePermissions } from "../../base/ownership.ts";
import { makePrivateCommand } from "../../base/private_files.ts";
import { previewKeys } from "../../compat/preview_key_file.ts";

/** A problem with the key that keeps the agent from starting. */
export class KeyError extends Error {
  override name = "KeyError";
}

/** The minimum length of a key: the output size of the hash with which it is used. */
export const MIN_KEY_BYTES = 32;

/** The number of keys that a file may hold: the new one and, during a rotation, the previous one. */
export const MAX_KEYS = 2;

/**
 * Reads the key file, which has a key on each line, the one to sign with first. White space around the keys does not
 * count. `account` may own the file besides root; if absent, the account of this process may.
 */
export async function readKeys(path: string, account?: Account): Promise<Uint8Array[]> {
  let text: string;
  try {
    const bytes = await Deno.readFile(path);
    // `baton key > FILE` in Windows PowerShell writes UTF-16.
    text = new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
  } catch (error) {
    const missing = error instanceof Deno.errors.NotFound;
    throw new KeyError(
      missing
        ? `the key file ${path} does not exist; create it with \`baton key > ${path}\` and copy it to every server`
        // Advice to create a key would destroy the one that the cluster uses.
        : `the key file ${path} can't be read (${(error as Error).message}); check its owner and permissions`,
    );
  }
  const exposure = await findUnsafePermissions(path, account);
  if (exposure !== undefined) throw new KeyError(`the key file ${adviceFor(exposure)}`);
  const fixCommand = await makePrivateCommand(path, account?.sid);
  if (fixCommand !== undefined) {
    throw new KeyError(`the key file ${path} is readable by other users; run \`${fixCommand}\``);
  }
  const lines = previewKeys(text, isList) ?? linesOf(text);
  if (lines.length > MAX_KEYS) {
    throw new KeyError(
      `the key file ${path} has ${lines.length} keys (one per line), but at most ${MAX_KEYS} are allowed: the new ` +
        "key and the previous key",
    );
  }
  return (lines.length === 0 ? [""] : lines).map((line) => {
    const key = new TextEncoder().encode(line);
    if (key.length < MIN_KEY_BYTES) {
      throw new KeyError(
        `the key in ${path} has ${key.length} characters, but at least ${MIN_KEY_BYTES} are required; generate a ` +
          "key with `baton key`",
      );
    }
    return key;
  });
}

function linesOf(text: string): string[] {
  return text.split("\n").map((line) => line.trim()).filter((line) => line !== "");
}

function isList(text: string): boolean {
  const lines = linesOf(text);
  return lines.length <= MAX_KEYS && lines.every((line) => Buffer.byteLength(line) >= MIN_KEY_BYTES);
}

/** Returns a new random key of 64 hexadecimal characters. */
export function newKey(): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("hex");
}
