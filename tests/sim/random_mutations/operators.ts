/**
 * The mutation operators, which imitate typical one-line mistakes: an inverted condition, a missing `await`, an
 * off-by-one bound, a missing line.
 *
 * @module
 */
import { transformSync } from "amaro";
import { bareCode } from "../../unit/source_scanner.ts";

/** A fault that could be put into a file. */
export interface Fault {
  /** The line, counted from 1. */
  line: number;
  /** The change of the code. */
  what: string;
  from: string;
  to: string;
}

/** A pattern in code without its strings and comments, and the replacement. */
interface Swap {
  what: string;
  pattern: RegExp;
  by: string;
}

const SWAPS: readonly Swap[] = [
  { what: "await left out", pattern: /(?<!for )\bawait /g, by: "" },
  { what: "bound moved", pattern: / < /g, by: " <= " },
  { what: "bound moved", pattern: / <= /g, by: " < " },
  { what: "bound moved", pattern: / > /g, by: " >= " },
  { what: "bound moved", pattern: / >= /g, by: " > " },
  { what: "comparison turned round", pattern: / === /g, by: " !== " },
  { what: "comparison turned round", pattern: / !== /g, by: " === " },
  { what: "or for and", pattern: / && /g, by: " || " },
  { what: "and for or", pattern: / \|\| /g, by: " && " },
  { what: "largest for smallest", pattern: /\bMath\.min\(/g, by: "Math.max(" },
  { what: "smallest for largest", pattern: /\bMath\.max\(/g, by: "Math.min(" },
];

/** Matches a standalone statement: a call or an assignment, but no declaration or control flow. */
const STATEMENT =
  /^\s*(?!(?:const|let|var|return|import|export|throw|type|readonly|private|static|override|if|else|for)\b)[\w#].*;\s*$/;

/** All faults that can be put into `source`. Some change only types, or nothing: {@linkcode matters} tells. */
export function faultsOf(source: string): Fault[] {
  const lines = source.split("\n");
  const found: Fault[] = [];
  const code = bareCode(source);
  const starts = [0];
  for (const line of lines) starts.push(starts.at(-1)! + line.length + 1);
  for (const [index, bare] of code.split("\n").entries()) {
    const from = lines[index] ?? "";
    const add = (what: string, to: string) => found.push({ line: index + 1, what, from, to });
    for (const { what, pattern, by } of SWAPS) {
      for (const { index: at, 0: match } of bare.matchAll(pattern)) {
        if (match === "await " && isTailAwait(code, starts[index]! + at)) continue;
        add(what, from.slice(0, at) + by + from.slice(at + match.length));
      }
    }
    const condition = conditionOf(bare);
    if (condition) {
      const [start, end] = condition;
      add("condition negated", `${from.slice(0, start)}!(${from.slice(start, end)})${from.slice(end)}`);
    }
    if (STATEMENT.test(bare) && balanced(bare) && /[=(]|\+\+|--/.test(bare)) add("line left out", "");
  }
  return found;
}

/**
 * True for an `await` whose value the function returns directly, so that removing it makes no difference. That does not
 * hold inside a `try`, or in a block that has a `using`.
 */
function isTailAwait(code: string, at: number): boolean {
  const [, word] = /(\breturn|=>) $/.exec(code.slice(Math.max(0, at - 8), at)) ?? [];
  if (word === undefined || !isWhole(code, at + "await ".length)) return false;
  if (word === "=>") return true;
  let depth = 0;
  for (let before = at - 1; before >= 0; before--) {
    if (code[before] === "}") depth++;
    else if (code[before] === "{" && --depth < 0) {
      depth = 0;
      if (/\b(?:try|catch(?: \(\w+\))?) $/.test(code.slice(0, before))) return false;
    } else if (depth === 0 && code.startsWith("using ", before)) return false;
  }
  return true;
}

/** True when the expression ends with the operand that begins at `from`: no operator comes after it. */
function isWhole(code: string, from: number): boolean {
  let depth = 0;
  for (let at = code.startsWith("new ", from) ? from + 4 : from; at < code.length; at++) {
    const character = code[at]!;
    if ("([{".includes(character)) depth++;
    else if (")]}".includes(character) && --depth < 0) return true;
    else if (depth === 0 && /[;,]/.test(character)) return true;
    else if (depth === 0 && /\s/.test(character)) return false;
  }
  return true;
}

/** Where the condition of an `if` begins and ends, when it ends in the same line. */
function conditionOf(bare: string): [start: number, end: number] | undefined {
  const match = /\bif \(/.exec(bare);
  if (!match) return undefined;
  const start = match.index + match[0].length;
  let depth = 1;
  for (let at = start; at < bare.length; at++) {
    if (bare[at] === "(") depth++;
    else if (bare[at] === ")" && --depth === 0) return [start, at];
  }
  return undefined;
}

function balanced(code: string): boolean {
  let depth = 0;
  for (const character of code) {
    if ("([{".includes(character)) depth++;
    else if (")]}".includes(character) && --depth < 0) return false;
  }
  return depth === 0;
}

/** The source with the fault in it. */
export function withFault(source: string, { line, to }: Fault): string {
  const lines = source.split("\n");
  lines[line - 1] = to;
  return lines.join("\n");
}

/** True if the mutant compiles, and changes the code that runs. */
export function matters(source: string, fault: Fault): boolean {
  try {
    return compiled(source) !== compiled(withFault(source, fault));
  } catch {
    return false;
  }
}

function compiled(source: string): string {
  return transformSync(source, { mode: "transform" }).code;
}
