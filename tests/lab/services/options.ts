/** The parts of a command line that the tasks of this lab share. */
import { resolve } from "node:path";
import type { Release } from "../../kit/guests/image.ts";
import { batonToTest } from "../../kit/guests/tested.ts";
import { whyUnsupported } from "../../kit/tools.ts";
import type { BackEnd } from "./site.ts";

/** Ends the program with a usage error. */
export function refuse(why: string): never {
  console.error(why);
  Deno.exit(2);
}

/** Returns names as indented lines of a help text. */
export function list(names: readonly string[]): string {
  return names.join(", ").replace(/(.{1,75})(?: |$)/g, "  $1\n");
}

/** Returns the names that a comma-separated option selects, in its order. `NAME*` is a prefix. */
export function chosen<Name extends string>(given: string, all: readonly Name[]): Name[] {
  const names = given.split(",").flatMap((word) => {
    const found = all.filter((name) => word.endsWith("*") ? name.startsWith(word.slice(0, -1)) : name === word);
    return found.length > 0 ? found : refuse(`there is no "${word}"; these exist:\n${list(all).trimEnd()}`);
  });
  return [...new Set(names)];
}

/** Returns the value of an option that takes a whole number. */
export function whole(option: string, given: string): number {
  const value = Number(given);
  return Number.isSafeInteger(value) && value >= 1 ? value : refuse(`--${option} is a whole number of at least 1`);
}

/** Returns the value of `--debian`. */
export function releaseOf(given: string): Release {
  return given === "12" ? 12 : given === "13" ? 13 : refuse("--debian is 12 or 13");
}

/** Ends the program unless the lab can run on this machine. */
export function needRoot(): void {
  const reason = whyUnsupported();
  if (reason !== undefined) refuse(reason);
}

/** Returns the path of the program to test: the given one, or else what suits the guests, which `parts` removes. */
export function executableOf(
  given: string | undefined,
  parts: AsyncDisposableStack,
  backEnd: BackEnd = "container",
): Promise<string> {
  return batonToTest(given, backEnd === "container" ? "package" : "executable", parts);
}

/** Returns the directory for logs: the given one, or a new one that `parts` removes if it stays empty. */
export async function logDirectory(given: string | undefined, parts: AsyncDisposableStack): Promise<string> {
  if (given) return resolve(given);
  return parts.adopt(await Deno.makeTempDir({ prefix: "baton-logs-" }), (path) => Deno.remove(path).catch(() => {}));
}
