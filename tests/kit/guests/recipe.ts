/**
 * Runs the setup commands that an example configuration (a recipe) lists in its comments, on a guest. The image has the
 * packages already.
 */
import type { Guest } from "./guest.ts";

/** Runs, in `directory`, the commands below each comment that begins with `heading`. */
export async function runRecipeCommands(
  recipe: string,
  heading: string,
  guest: Guest,
  directory = "/root",
): Promise<void> {
  const blocks = [...recipe.matchAll(new RegExp(`^# ${heading}.*\\n((?:# {3}.*\\n)+)`, "gm"))];
  for (const line of blocks.flatMap(([, lines]) => lines!.trim().split("\n")).map((one) => one.slice(4))) {
    const packages = /^apt-get install -y (.*)/.exec(line)?.[1]?.replace("postgresql", "postgresql-common");
    await guest.run(`cd ${directory} && ${packages === undefined ? line : `dpkg -s ${packages} >/dev/null`}`, 180_000);
  }
}
