/**
 * Checks the wording of messages against generated snapshots. Tests of behaviour assert kinds, codes and facts instead,
 * so that rewording a message takes only `deno task snapshots` and a review of the diff.
 *
 * @module
 */
import { basename, join } from "node:path";

/**
 * Returns the assertion for one test file. It names the snapshot file itself, because the quick tests run many files
 * under one entry point.
 */
export function wordingOf({ dirname, filename }: ImportMeta) {
  const path = join(dirname!, "__snapshots__", `${basename(filename!)}.snap`);
  return (t: Deno.TestContext, text: string | readonly string[]): Promise<void> =>
    t.assertSnapshot([text].flat().join("\n"), { path, serializer: String });
}
