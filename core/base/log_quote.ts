/**
 * Quotes a service's log in a message. Masking can't find every secret, so the quote has delimiters that let
 * notifications strip it.
 *
 * @module
 */

const URL_LOGIN = /:\/\/\S*@/g;
const SECRET_VALUE =
  /((?:password|passwd|token|secret)[\w-]{0,32}(?: ?=|["']:) ?)(?:"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\S+)/gi;

/** Masks the credentials in URLs and the values of passwords, tokens and secrets. */
export function maskSecrets(line: string): string {
  return line.replace(URL_LOGIN, "://(secret)@").replace(SECRET_VALUE, "$1(secret)");
}

/** Appends the quote, unless the log is empty. */
export function withLogQuote(message: string, log: string): string {
  return log === "" ? message : `${message}; its log: “${log.replace(/[“”]/g, '"')}”`;
}

/** Removes all log quotes, including one that a length limit has truncated. */
export function withoutLogQuotes(text: string): string {
  return text.replace(/; its log: “[^”]*”?/g, "");
}
