/**
 * Markdown tables that fit the width of the manual.
 *
 * @module
 */

const PAGE_COLUMNS = 100;

/** Returns a table whose first row is the header. A last cell that is too long continues in the following rows. */
export function markdownTable(rows: readonly (readonly string[])[]): string {
  const widthsOf = (cells: readonly (readonly string[])[]): number[] =>
    cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)));
  const used = widthsOf(rows).slice(0, -1).reduce((sum, width) => sum + width + " | ".length, "|  |".length);
  const wrapped = rows.flatMap((row) =>
    wrap(row.at(-1)!, PAGE_COLUMNS - used).map((line, index) => [
      ...row.slice(0, -1).map((cell) => index === 0 ? cell : ""),
      line,
    ])
  );
  const widths = widthsOf(wrapped);
  return wrapped.toSpliced(1, 0, widths.map((width) => "-".repeat(width)))
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(" | ")} |`).join("\n");
}

/** Breaks a text into lines at spaces, but never inside a code span. */
function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.match(/(?:`[^`]*`|\S)+/g) ?? [""]) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}
