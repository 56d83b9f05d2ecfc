/** Text styles: only on a terminal, and only without `NO_COLOR`. */
export interface Style {
  bold(text: string): string;
  dim(text: string): string;
  good(text: string): string;
  warn(text: string): string;
  bad(text: string): string;
}

export const PLAIN: Style = { bold: same, dim: same, good: same, warn: same, bad: same };
const COLOURED: Style = { bold: code(1), dim: code(2), good: code(32), warn: code(33), bad: code(31) };

/** Returns the style for an output. */
export function styleFor(isTerminal: boolean, noColor = Deno.noColor): Style {
  return isTerminal && !noColor ? COLOURED : PLAIN;
}

function same(text: string): string {
  return text;
}

function code(number: number): (text: string) => string {
  return (text) => `\x1b[${number}m${text}\x1b[0m`;
}

// Breaks texts into lines that fit a terminal.

/** In columns. */
const WIDTH = 80;
/** A word and the space before it. A time with its unit counts as one word, and so does a span in backquotes. */
const WORD = /(\s*)((?:`[^`]*`|\d[\d.]* (?:ms|s|min|h|days)\b|\S)+)/g;
// deno-lint-ignore no-control-regex -- styles begin with a control character.
const STYLE = /\x1b\[[0-9;]*m/g;

/** Wraps a text into lines of a readable width: `first` precedes the first line, `indent` the others. */
export function wrapped(text: string, indent: string, first = indent): string[] {
  const lines: string[] = [];
  let line = first;
  let empty = true;
  for (const [, space = "", word = ""] of text.matchAll(WORD)) {
    const gap = empty ? "" : space.includes("\n") ? " " : space;
    if (!empty && columns(line + gap + word) >= WIDTH) {
      lines.push(line);
      line = indent + word;
    } else line += gap + word;
    empty = false;
  }
  return [...lines, line.trimEnd()];
}

/**
 * Wraps the lines of a text that are too long. Continuation lines begin at column `hang`; by default, two columns to
 * the right of the line's own indentation.
 */
export function folded(text: string, hang?: number): string {
  return text.split("\n").flatMap((line) => {
    if (columns(line) <= WIDTH) return [line];
    const indent = /^ */.exec(line)![0];
    return wrapped(line.trimStart(), " ".repeat(hang ?? indent.length + 2), indent);
  }).join("\n");
}

function columns(text: string): number {
  return [...text.replace(STYLE, "")].length;
}
