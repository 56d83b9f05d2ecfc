/** The pages of the project. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../..", import.meta.url));

/** The paths of all Markdown files below a folder, without those that somebody has made here. */
export async function pages(directory: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name, isDirectory, isFile } of Deno.readDir(directory)) {
    if (name.startsWith(".") || name === "node_modules" || name === "dist" || name === "my") continue;
    const path = join(directory, name);
    if (isDirectory) found.push(...await pages(path));
    else if (isFile && name.endsWith(".md")) found.push(path);
  }
  return found;
}
