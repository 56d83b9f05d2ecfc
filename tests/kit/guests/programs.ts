/**
 * Bundles the labs' TypeScript programs, one script for each source file, and copies them to the guests with a Deno
 * runtime.
 *
 * @module
 */
import { basename, join } from "node:path";
import { run } from "../commands.ts";
import type { Guests } from "./guests.ts";

/** The variable that names the directory with the scripts. */
export const VARIABLE = "BATON_GUEST_PROGRAMS";
const BUNDLE_MS = 120_000;

/** Makes the scripts. Needs the registry the first time, so it is done outside of the namespace of the guests. */
export async function bundlePrograms(sources: readonly string[], directory: string): Promise<void> {
  for (const source of sources) {
    const script = join(directory, basename(source).replace(/\.ts$/, ".js"));
    await run([Deno.execPath(), "bundle", "--quiet", "--output", script, source], undefined, BUNDLE_MS);
  }
}

/** Gives the guests `/host/deno` and `/host/NAME.js`. */
export async function programs(guests: Guests): Promise<void> {
  const directory = Deno.env.get(VARIABLE);
  if (directory === undefined) throw new Error(`${VARIABLE} names no folder; the lab's task makes it`);
  await guests.bring(Deno.execPath(), "deno");
  for await (const { name } of Deno.readDir(directory)) await guests.bring(join(directory, name), name);
}
