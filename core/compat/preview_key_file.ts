/**
 * The preview took the whole text of the key file for one key, also with line breaks, as `openssl rand -base64 64`
 * prints it. Since 0.1.0 each line is a key. So a text counts as one key only if it can't be a list of keys, and if no
 * line of it comes from `baton key`: that would be a list with a mistake.
 *
 * @module
 */

/** A key as `baton key` prints it. */
const PRINTED_KEY = /^\s*[0-9a-f]{64}\s*$/m;

/**
 * Returns the keys in a file with a key of several lines, or undefined if it has none. `isList` says whether a text is
 * a correct list of keys.
 */
export function previewKeys(text: string, isList: (text: string) => boolean): string[] | undefined {
  const isOneKey = (part: string) => part.includes("\n") && !isList(part) && !PRINTED_KEY.test(part);
  const whole = text.trim();
  if (isOneKey(whole)) return [whole];
  // `baton key --add` has put a new key in front of it.
  const [first = "", ...lines] = whole.split("\n");
  const former = lines.join("\n").trim();
  return PRINTED_KEY.test(first) && isOneKey(former) ? [first.trim(), former] : undefined;
}
