/** A drop-in that needs an npm package: the refusal, and the commands of docs/plugins.md with real npm and esbuild. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../kit/commands.ts";
import { inDirectory } from "../../kit/directory.ts";

const source = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** The time limit of a command on a busy machine, in milliseconds. */
const SLOW_MS = 300_000;

const moduleWith = (specifier) =>
  `import ms from "${specifier}";
export default {
  kind: "monitor", description: "Uses a package.", options: {},
  check: async () => ({ status: "normal", message: \`an hour has \${ms("1h")} ms\` }),
};
`;

Deno.test("an import of a package is refused with a remedy, and the manual's bundle runs", () =>
  inDirectory(async (directory) => {
    const test = (file) =>
      run(
        [
          "env",
          `BATON_SANDBOX=${directory}`,
          Deno.execPath(),
          "run",
          "-A",
          "-q",
          source("main.ts"),
          "plugin",
          "test",
          join(directory, file),
        ],
        undefined,
        SLOW_MS,
      );
    for (const specifier of ["npm:ms@2", "jsr:@std/fmt", "ms"]) {
      await Deno.writeTextFile(join(directory, "queue.ts"), moduleWith(specifier));
      await assert.rejects(
        test("queue.ts"),
        new RegExp(`queue\\.ts:1\\s+imports\\s+${specifier},[^]*docs/plugins\\.md`),
      );
    }
    const [, commands] = /### Packages[^]*?```sh\n([^]*?)```/.exec(await Deno.readTextFile(source("docs/plugins.md")));
    await run(["sh", "-ec", `cd "$1"; echo {} >package.json; ${commands}`, "sh", directory], undefined, SLOW_MS);
    await Deno.remove(join(directory, "node_modules"), { recursive: true });
    assert.match(await test("plugins/queue.js"), /normal +an hour has 3600000 ms/);
  }));
