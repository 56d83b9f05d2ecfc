/** Loads the real engine of 0.2.0 from the history of this repository. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Engine } from "../../core/cluster/engine.ts";
import { RELEASES, unpack } from "../e2e/releases/releases.ts";

let loaded: Promise<typeof Engine> | undefined;

/** Loads it once. A shallow clone does not have it. */
export function loadPreviousEngine(): Promise<typeof Engine> {
  return loaded ??= load();
}

async function load(): Promise<typeof Engine> {
  const directory = await Deno.makeTempDir({ prefix: "baton-engine-" });
  try {
    await unpack(RELEASES.find(({ name }) => name === "0.2.0")!, directory);
    return (await import(pathToFileURL(join(directory, "core/cluster/engine.ts")).href)).Engine;
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
