/** Finds the samples of output in a page, and compares a sample with real output. */

/** A code block that may be output, or one command of a `console` block with its output. */
export interface Sample {
  /** The nearest heading above it. */
  heading: string;
  /** The command after `$`; empty outside of a `console` block. */
  command: string;
  output: string;
}

/** Blocks in these languages hold what the reader writes. */
const INPUT = ["sh", "powershell", "yaml", "ini", "ts"];
/** A line of an indented block that is a command or a comment. */
const TYPED = /^(?:#|(?:sudo |\.\/)?(?:baton(?:-new)?|deno|systemctl) [a-z])/;
const PARTS =
  /^#+ (?<title>.*)|^(?<indent> *)```(?<language>\w*).*\n(?<fenced>[^]*?)^ *```|(?<=\n\n)(?<indented>(?: {4}.*\n)+)/gm;

/** Returns the samples of a page. A command without output is none. */
export function samplesIn(page: string): Sample[] {
  let heading = "";
  return [...page.matchAll(PARTS)].flatMap(({ groups }) => {
    const { title, indent = "", language = "", fenced, indented } = groups!;
    if (title !== undefined) heading = title;
    if (title !== undefined || INPUT.includes(language)) return [];
    const lines = (fenced ?? indented!).trimEnd().split("\n").map((line) => line.slice(indent.length));
    if (indented !== undefined && lines.every((line) => TYPED.test(line.trim()))) return [];
    const parts = language === "console" ? lines.join("\n").split(/^(?=\$ )/m) : [lines.join("\n")];
    return parts.flatMap((part) => {
      const [typed = "", command = ""] = /^\$ ((?:.*\\\n)*.*)/.exec(part) ?? [];
      const output = part.slice(typed.length).trim();
      return output === "" ? [] : [{ heading, command, output }];
    });
  });
}

/** Patterns for the values that may differ between a sample and the real output. */
export const MASKS = {
  time: /(?:\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d(?:\.\d+)?(?: UTC| [+-]\d\d:\d\d)?/g,
  duration: /\b\d+(?:\.\d+)? (?:ms|s|min|h)\b|(?<=Ms": )\d+/g,
  directory: /(?<=^| )\/\S*\/(?=cluster\.yaml|baton\.key)/g,
  version: /(?<=Baton )\d+\.\d+\.\d+/g,
} as const;

/**
 * Returns true if a sample shows this output. A line `…` stands for one or more lines. Masked values change the widths
 * of columns and lines, so only the words and the empty lines are compared. A directory may also be left out.
 */
export function shows(sample: string, output: string, masks: readonly (keyof typeof MASKS)[]): boolean {
  const normal = (text: string) =>
    masks.reduce(
      (masked, name) => masked.replace(MASKS[name], name === "directory" ? "" : `<${name}>`),
      text.trim().replace(/\s+/g, (space) => /\n *\n/.test(space) ? " ¶ " : " "),
    );
  const parts = sample.split(/^ *…$/m).map((part) => RegExp.escape(normal(part)));
  return new RegExp(`^${parts.join("(?:^| ).+(?: |$)")}$`).test(normal(output));
}
