/**
 * Saves the results of a run in a file, so that another run can continue with the remaining mutants. A mutant whose
 * line has changed since is tried again.
 *
 * @module
 */
import type { Mutant } from "./select.ts";
import type { Outcome } from "./trial.ts";

/** Results that are kept in a file: one line of JSON for each. */
export class Saved {
  private constructor(private readonly path: string, private readonly known: ReadonlyMap<string, Outcome>) {}

  /** Reads the results in `path`. Without a path nothing is kept. */
  static async open(path: string): Promise<Saved> {
    const text = path === "" ? "" : await Deno.readTextFile(path).catch((error) => {
      if (error instanceof Deno.errors.NotFound) return "";
      throw error;
    });
    // The last line may be truncated if its run was killed.
    const whole = text.slice(0, text.lastIndexOf("\n") + 1);
    if (whole !== text) await Deno.writeTextFile(path, whole);
    const lines = whole.split("\n").filter((line) => line !== "");
    return new Saved(path, new Map(lines.map((line): [string, Outcome] => JSON.parse(line))));
  }

  /** Returns the earlier result of a fault; undefined if there is none. */
  outcome(mutant: Mutant): Outcome | undefined {
    return this.known.get(keyOf(mutant));
  }

  /** Keeps a result. */
  async add(mutant: Mutant, outcome: Outcome): Promise<void> {
    if (this.path === "") return;
    await Deno.writeTextFile(this.path, `${JSON.stringify([keyOf(mutant), outcome])}\n`, { append: true });
  }
}

function keyOf({ file, line, from, to }: Mutant): string {
  return `${file}:${line} ${from} -> ${to}`;
}
