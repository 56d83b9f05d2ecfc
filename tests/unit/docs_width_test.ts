/** Pages are read in editors and terminals too: they fit 100 columns, except where Markdown can't break a line. */
import assert from "node:assert/strict";
import { relative } from "node:path";
import { pages, ROOT } from "./docs_pages.ts";

const COLUMNS = 100;
const ROW = /^ *\|.*\|$/;

/** Lines that are too long. What a program prints (a block `console`) is shown as it is. */
function tooLong(page: string): number[] {
  let printed = false;
  return page.split("\n").flatMap((line, index) => {
    if (line.trimStart().startsWith("```")) printed = !printed && line.trim() === "```console";
    // A table row can't be broken, nor can a link or a path that is too long by itself.
    const isBreakable = !printed && !ROW.test(line) && line.trim().includes(" ");
    return isBreakable && [...line].length > COLUMNS ? [index + 1] : [];
  });
}

/** Table rows that continue the row above, which a renderer shows as rows of their own. Only a header may begin empty. */
function continuations(page: string): number[] {
  const lines = page.split("\n");
  return lines.flatMap((line, index) =>
    ROW.test(line) && /^ *\| +\|/.test(line) && ROW.test(lines[index - 1] ?? "") ? [index + 1] : []
  );
}

/** Returns `PAGE:LINE` for each line that `find` reports in a page of the project. */
async function placesOf(find: (page: string) => number[]): Promise<string[]> {
  const places: string[] = [];
  for (const page of await pages(ROOT)) {
    for (const line of find(await Deno.readTextFile(page))) places.push(`${relative(ROOT, page)}:${line}`);
  }
  return places;
}

Deno.test("docs: no line is longer than 100 columns, but for tables and what a program prints", async () => {
  const wrong = await placesOf(tooLong);
  assert.deepEqual(wrong, [], wrong.join("\n"));
});

Deno.test("docs: no table row continues in the next one", async () => {
  const wrong = await placesOf(continuations);
  assert.deepEqual(wrong, [], `join these with the row above:\n${wrong.join("\n")}`);
});

Deno.test("docs: a long line is found, and not in what a program prints", () => {
  const long = `a ${"b".repeat(COLUMNS)}`;
  assert.deepEqual(tooLong(["short", "```console", long, "```", long, "```sh", long, "```"].join("\n")), [5, 7]);
});

Deno.test("docs: a table row may be long, and its continuation is found", () => {
  const table = ["|   | Meaning |", "| - | - |", `| a | ${"b ".repeat(COLUMNS)}|`, "|   | more |", "| c |  |"].join(
    "\n",
  );
  assert.deepEqual(tooLong(table), []);
  assert.deepEqual(continuations(table), [4]);
});
