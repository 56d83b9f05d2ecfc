/**
 * Reads key files of the preview, the release before 0.1.0. The preview treated the whole file as one key, even with
 * line breaks, as `openssl rand -base64 64` prints it. Since 0.1.0 each line is a key. So a text counts as one key only
 * if it can't be a list of keys, and if none of its lines comes from `baton key`: that would be a list with a mistake.
 *
 * @module
 */

/** A key as `baton key` prints it. */
const PRINTED_KEY = /^\s*[0-9a-f]{64}\s*$/m;

/**
 * Returns the keys of a file that holds a multi-line key, or undefined if it holds none. `isList` tests whether a text
 * is a valid list of keys.
 */
export function previewKeys(text: string, isList: (text: string) => boolean): string[] | undefined {
  const isOneKey = (part: string) => part.includes("\n") && !isList(part) && !PRINTED_KEY.test(part);
  const whole = text.trim();
  if (isOneKey(whole)) return [whole];
  // `baton key --add` may have put a new key in front of the multi-line key.
  const [first = "", ...lines] = whole.split("\n");
  const former = lines.join("\n").trim();
  return PRINTED_KEY.test(first) && isOneKey(former) ? [first.trim(), former] : undefined;
}
