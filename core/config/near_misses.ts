/**
 * Handles near misses in configuration values: it converts values that are unambiguous but not in canonical form (such
 * as `yes` for true), and warns about values that are valid but will probably fail when they are used.
 *
 * @module
 */
import type { OptionSpec } from "../plugin/options.ts";

const BOOLEAN_WORDS: Readonly<Record<string, boolean>> = {
  yes: true,
  on: true,
  true: true,
  no: false,
  off: false,
  false: false,
};
/** Characters that have a special meaning in a shell. */
const SHELL_METACHARACTERS = /["'`$&|;<>()*?~\\\n]/;
const SHELL_OPERATOR = /^(?:\d?>>?(?:&\d|\/\S+)?|<|&&?|\|\|?)$/;

/** Characters that get pasted from a web page or a word processor, and are invisible or look like other characters. */
const LOOK_ALIKES: readonly [RegExp, string][] = [
  [/[\u00a0\u2007\u202f\u3000]/, "a non-standard space; replace it with an ordinary space"],
  [/[\u00ad\u200b-\u200f\u2060\ufeff]/, "an invisible character; retype the line"],
  [/[\u2018\u2019\u201c-\u201e]/, "a typographic quote; replace it with ' or \""],
  [/[\u2010-\u2015\u2212]/, "a typographic dash; replace it with -"],
  [/\uff1a/, "a full-width colon; replace it with :"],
];

/** Returns the canonical form of a text that `spec` rejects; undefined if it has none, or is ambiguous. */
export function canonicalValue(spec: OptionSpec, text: string): unknown {
  const word = text.trim().toLowerCase();
  if (spec.command) return SHELL_METACHARACTERS.test(text) ? undefined : text.trim().split(/\s+/);
  if (spec.type === "boolean") return Object.hasOwn(BOOLEAN_WORDS, word) ? BOOLEAN_WORDS[word] : undefined;
  if (spec.type === "integer" || spec.type === "number") {
    return /^-?\d+(?:\.\d+)?$/.test(word) ? Number(word) : undefined;
  }
  if (spec.type === "address") return /^([\d.]+)\/32$/.exec(word)?.[1] ?? /^(.*:.*)\/128$/.exec(word)?.[1];
  if (spec.oneOf) return spec.oneOf.find((one) => String(one).toLowerCase() === word);
  return /^s3:\/\/([^/]+)\/?$/.exec(text)?.[1];
}

/** Returns why a command will probably not do what its author means; undefined if it looks right. */
export function commandWarning(command: readonly string[]): string | undefined {
  const [program = "", ...args] = command;
  const operator = args.find((arg) => SHELL_OPERATOR.test(arg));
  // `cmd /c` is a shell, and reads all of its arguments as one line.
  if (operator !== undefined && !/(?:^|[\\/])(?:cmd|powershell|pwsh)(?:\.exe)?$/i.test(program)) {
    return `this command runs without a shell, so the program receives ${operator} as a literal argument; to use a ` +
      "shell, write [sh, -c, 'COMMAND LINE']";
  }
  // Don't warn about a space in a directory name, which is followed by more of the path.
  if (!/\s(?:-\S*|[^\s\\/.]+)(?:\s[^\\]*)?$/.test(program) || args.length > 0) return undefined;
  return "the whole string is taken as the program name; separate the program and its arguments with commas: " +
    `[${program.split(/\s+/).join(", ")}]`;
}

/** Returns why the value of a key will probably fail. `source` is the value as written in the file, with its quotes. */
export function valueWarning(key: string, value: string, source: string): string | undefined {
  if (source.startsWith('"') && /\b[A-Za-z]:\\(?!\\)/.test(source)) {
    return "in double quotes, a backslash turns the next letter into a control character; put the path in single " +
      "quotes";
  }
  if (/\{\{\s*[A-Za-z_][\w.]*\s*\}\}/.test(value.replace(/\{\{\s*(?:end|else)\s*\}\}/g, ""))) {
    return "contains an unexpanded template placeholder ({{ }})";
  }
  const port = key === "host" ? /^[^:]+:(\d+)$/.exec(value)?.[1] : undefined;
  if (port !== undefined) return `host must not include a port; set port: ${port} as a separate option`;
  if (key === "region" && /^[a-z]+(?:-[a-z]+)+-\d+[a-z]$/.test(value)) {
    return `${value} is an Availability Zone, not a region; use ${value.slice(0, -1)}`;
  }
  const strange = lookAlike(value);
  return strange && `contains ${strange}`;
}

/** Describes a look-alike or invisible character in a text, and how to fix it. Returns undefined if there is none. */
export function lookAlike(text: string): string | undefined {
  for (const [pattern, name] of LOOK_ALIKES) {
    const code = pattern.exec(text)?.[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
    if (code !== undefined) return `U+${code}, ${name}`;
  }
  return undefined;
}
