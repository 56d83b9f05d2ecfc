/**
 * Renders tables for a terminal, with aligned columns that are truncated to fit its width.
 *
 * @module
 */

/** A cell: its text, and how it is shown. */
export interface Cell {
  text: string;
  show?: (text: string) => string;
}

/** The space between two columns, in characters. */
const GAP = 2;
/** No column is cut to less than this, in characters. */
const MIN_WIDTH = 8;

/** Returns the lines of a table. `width`: the largest width of a line, in characters. */
export function table(headings: readonly string[], rows: readonly (readonly Cell[])[], width: number): string[] {
  const widths = headings.map((heading, column) =>
    Math.max(heading.length, ...rows.map((row) => row[column]?.text.length ?? 0))
  );
  fit(widths, width - GAP * (headings.length - 1));
  return [headings.map((text) => ({ text })), ...rows].map((row: readonly Cell[]) =>
    row.map(({ text, show = same }, column) => {
      const cut = cutTo(text, widths[column]!);
      return show(cut) + " ".repeat(column === row.length - 1 ? 0 : widths[column]! - cut.length);
    }).join(" ".repeat(GAP)).trimEnd()
  );
}

/** Returns a text that is not longer than `width`, and ends with an ellipsis if something is missing. */
function cutTo(text: string, width: number): string {
  return text.length <= width ? text : `${text.slice(0, width - 1)}…`;
}

/** Shrinks the widest column until the total fits in `available`. */
function fit(widths: number[], available: number): void {
  if (available === Infinity) return;
  for (let excess = widths.reduce((a, b) => a + b, 0) - available; excess > 0; excess--) {
    const widest = widths.indexOf(Math.max(...widths));
    if (widths[widest]! <= MIN_WIDTH) return;
    widths[widest]! -= 1;
  }
}

function same(text: string): string {
  return text;
}
