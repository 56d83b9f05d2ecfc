/** docs/types.md is current, and its tables fit the page. */
import assert from "node:assert/strict";
import { markdownTable } from "../../../packaging/markdown_table.ts";
import { typesPage } from "../../../packaging/types_page.ts";

Deno.test("docs/types.md has every type, option and default as they are declared", async () => {
  const page = await Deno.readTextFile(new URL("../../../docs/types.md", import.meta.url));
  // The formatter breaks lines.
  const words = (text: string): string => text.split(/\s+/).join(" ");
  assert.equal(words(page), words(await typesPage()), "docs/types.md is out of date; run: deno task generate");
});

Deno.test("a long cell continues in the next row, and a code span stays in one piece", () => {
  const long = "x".repeat(85);
  const lines = markdownTable([["Key", "Meaning"], ["a", `${long} \`b: c\` d`]]).split("\n");
  assert.deepEqual(lines.slice(2).map((line) => line.replace(/ +/g, " ")), [`| a | ${long} |`, "| | `b: c` d |"]);
});
