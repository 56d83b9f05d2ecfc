/**
 * API tokens for people and programs that are on another machine, or don't run under the agent's account: one for
 * reading, and one for reading and operations. The state directory holds only their SHA-256 hashes. The tokens are long
 * and random, so they can't be guessed from a hash.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { join } from "node:path";
import { retryWhileInUse } from "../base/held_files.ts";
import { writePrivate } from "../base/private_files.ts";

/** The right that a token gives. */
export type TokenRight = "view" | "operate";

/** The SHA-256 of each token in hex. */
export type TokenHashes = Readonly<Partial<Record<TokenRight, string>>>;

const TOKEN = /^baton-(view|operate)-[0-9a-f]{64}$/;
const HASH = /^[0-9a-f]{64}$/;

/** Returns the path of the file with the hashes. */
export function hashesPath(stateDir: string): string {
  return join(stateDir, "api-tokens.json");
}

/** Returns a new token. */
export function newToken(right: TokenRight): string {
  return `baton-${right}-${randomBytes(32).toString("hex")}`;
}

/** Returns true when the text is a token for this right. */
export function isToken(text: string, right: TokenRight): boolean {
  return TOKEN.exec(text)?.[1] === right;
}

/** Returns the SHA-256 in hex. */
export function hashOf(token: string): string {
  return createHash("sha256").update(token).digest("hex");
}

/** Reads the hashes; empty if the file does not exist. Throws if the file is corrupt. */
export async function readHashes(stateDir: string): Promise<TokenHashes> {
  const path = hashesPath(stateDir);
  let text: string;
  try {
    text = await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return {};
    throw error;
  }
  try {
    const { view, operate } = JSON.parse(text);
    const isValid = (hash: unknown) => hash === undefined || (typeof hash === "string" && HASH.test(hash));
    if (isValid(view) && isValid(operate)) return { view, operate };
  } catch {
    // Not a JSON object.
  }
  throw new Error(`${path} is corrupt; run \`baton token\` to replace it`);
}

/** Returns the right of a token, or undefined for an invalid one. Runs in constant time for invalid tokens. */
export function rightOf(token: string, hashes: TokenHashes): TokenRight | undefined {
  const given = Buffer.from(hashOf(token), "hex");
  const same = (hash = "") => timingSafeEqual(given, Buffer.from(hash.padEnd(64, "0"), "hex")) && hash !== "";
  const [operate, view] = [same(hashes.operate), same(hashes.view)];
  return operate ? "operate" : view ? "view" : undefined;
}

// The agent's own token, which local commands use. The accounts that can read its file may operate: root and the
// agent's account.

/** Returns the path of the token file in the state directory. */
export function tokenPath(stateDir: string): string {
  return join(stateDir, "operator.token");
}

/** Writes a new token for this run of the agent, readable only by its account. */
export async function writeToken(stateDir: string): Promise<string> {
  const token = Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("hex");
  const path = tokenPath(stateDir);
  await retryWhileInUse(() => Deno.remove(path)).catch(() => {});
  await writePrivate(path, token, { createNew: true, synced: false });
  return token;
}

/** Returns true if the `Authorization` header contains the token. Runs in constant time for invalid tokens. */
export function authorized(header: string | undefined, token: string): boolean {
  const encoder = new TextEncoder();
  const given = encoder.encode(header ?? "");
  const wanted = encoder.encode(`Bearer ${token}`);
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}
