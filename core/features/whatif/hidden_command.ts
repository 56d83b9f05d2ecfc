/**
 * The hidden command that simulates for the console. A simulation computes for seconds, so it has a process of its own,
 * which all others go ahead of. It reads its question from standard input, and prints the answer as JSON.
 *
 * @module
 */
import os from "node:os";
import { deserialize } from "node:v8";
import { foresee } from "./foresee.ts";

/** Runs the command. Returns the exit status. */
export async function main(): Promise<number> {
  os.setPriority(0, os.constants.priority.PRIORITY_LOW);
  const { question, group } = deserialize(Uint8Array.fromBase64(await new Response(Deno.stdin.readable).text()));
  await new Blob([JSON.stringify(foresee(question, group))]).stream().pipeTo(Deno.stdout.writable);
  return 0;
}
