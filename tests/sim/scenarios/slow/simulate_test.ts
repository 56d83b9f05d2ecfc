/**
 * `baton simulate` on the examples, as it is printed in docs/testing.md: each block that begins with `$ baton
 * simulate` is run and compared. After a change of behaviour: `UPDATE=1 deno test -A tests/sim/scenarios`, then read the
 * diff.
 */
import { strict as assert } from "node:assert";
import { simulated, simulateOptions } from "../../../../core/features/whatif/command.ts";
import { styleFor } from "../../../../core/base/style.ts";

const root = new URL("../../../../", import.meta.url);
const update = Deno.env.get("UPDATE") === "1";

/** The files with such blocks: the page, and the examples that are too long for it. */
const FILES = [
  "docs/testing.md",
  ...["vip", "eip", "witness", "faults"].map((name) => `tests/sim/scenarios/simulate/${name}.txt`),
];
const BLOCK = /^(```console\n\$ baton simulate (.*)\n)[^]*?^```$/gm;

/** Runs from the root of the repository, with the paths as in the text, because line wrapping depends on them. */
async function run(line: string): Promise<string> {
  const argv = line.split(" ").filter((word) => word !== "").map((word) => word.replace(/^'(.*)'$/, "$1"));
  return (await simulated(argv, simulateOptions(argv), styleFor(false))).text;
}

for (const file of FILES) {
  Deno.test(`the output of baton simulate in ${file} is up to date`, async () => {
    const path = new URL(file, root);
    const written = await Deno.readTextFile(path);
    const blocks = [...written.matchAll(BLOCK)];
    assert.ok(blocks.length > 0, "it shows something");
    let printed = written;
    for (const [block, head = "", line = ""] of blocks) {
      const fresh = `${head}${await run(line)}\n\`\`\``;
      printed = printed.replace(block, () => fresh);
    }
    if (update) {
      if (printed !== written) await Deno.writeTextFile(path, printed);
      return;
    }
    assert.equal(written, printed, `${file} differs; when that is right: UPDATE=1 deno test -A tests/sim/scenarios`);
  });
}
