/** Saves an exploration to disk so that it can be resumed: the remaining tasks, and the table of visited states. */
import type { Exploration } from "./pool.ts";
import { VisitedStates } from "./seen.ts";

/** Writes both files, the main one last. */
export async function save(path: string, { seen, ...rest }: Exploration): Promise<void> {
  await Deno.writeFile(`${path}.seen`, new Uint8Array(seen.buffer).slice());
  await Deno.writeTextFile(path, JSON.stringify(rest));
}

/** Loads a saved search; null if there is none. */
export async function load(path: string): Promise<Exploration | null> {
  let text: string;
  try {
    text = await Deno.readTextFile(path);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return null;
    throw thrown;
  }
  const bytes = await Deno.readFile(`${path}.seen`);
  const buffer = new SharedArrayBuffer(bytes.byteLength);
  new Uint8Array(buffer).set(bytes);
  return { ...JSON.parse(text), seen: new VisitedStates(buffer) };
}
