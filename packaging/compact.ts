/**
 * Shortens bundled code, because an agent keeps its source in memory. Names and statements stay on lines of their own,
 * so stack traces remain readable.
 *
 * @module
 */
import { parse, type Token } from "acorn";

/** Matches the doc comment of a member, which the bundler keeps, unless it is a legal notice. */
const MEMBER_COMMENT = /\n[ \t]+\/\*\*\s(?:(?!\*\/|@license|@preserve)[^])*\*\/(?=\n)/g;

/** Removes indentation and the doc comments of members. It only changes the text between two tokens. */
export function compact(script: string): string {
  const pieces: string[] = [];
  let copied = 0;
  const onToken = ({ start, end }: Token): void => {
    const gap = script.slice(copied, start).replace(MEMBER_COMMENT, "").replace(/\n[ \t]+/g, "\n");
    pieces.push(gap, script.slice(start, end));
    copied = end;
  };
  parse(script, { ecmaVersion: "latest", sourceType: "module", onToken });
  return pieces.join("");
}
