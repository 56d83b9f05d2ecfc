/** Renders the manual pages with the real formatter. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { COMMANDS, TASKS } from "../../../../core/app/commands.ts";
import { writeManPages } from "../../../../packaging/man_pages.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { lacks, succeeds } from "../../../kit/needs.ts";

const here = await succeeds("groff", "--version");

Deno.test({
  name: "manual pages: one for each command, without a warning, and with the text of its help",
  ignore: lacks("manual pages", "groff", here),
  fn: () =>
    inDirectory(async (directory) => {
      const pages = await writeManPages(directory, TASKS, "1.2.3");
      assert.equal(pages.length, COMMANDS.length + 1);
      for (const page of pages) {
        const args = ["-man", "-ww", "-Tutf8", "-P-c", "-rLL=100n", join(directory, page)];
        const { stdout, stderr } = await new Deno.Command("groff", { args }).output();
        assert.equal(new TextDecoder().decode(stderr), "", page);
        if (page !== "baton-check.1") continue;
        const text = new TextDecoder().decode(stdout);
        const { help } = await COMMANDS.find(({ name }) => name === "check")!.load();
        // deno-lint-ignore no-control-regex -- backspaces print bold.
        const plain = text.replace(/.\x08/g, "").replace(/[‐−]/g, "-").replace(/\s+/g, " ");
        for (const line of help.split("\n")) assert.ok(plain.includes(line.trim().replace(/\s+/g, " ")), line);
      }
    }),
});
