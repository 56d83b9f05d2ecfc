/**
 * Decodes Windows error codes and the output of console programs.
 *
 * @module
 */
import { kernel32 } from "./kernel32.ts";
import { fromWide } from "./library.ts";

/** FORMAT_MESSAGE_FROM_SYSTEM and FORMAT_MESSAGE_IGNORE_INSERTS. */
const FROM_SYSTEM = 0x1200;
const CP_OEMCP = 1;

/** Returns the Windows message for an error code, followed by the code. */
export function errorText(code: number): string {
  const text = new Uint8Array(1_024);
  kernel32().FormatMessageW(FROM_SYSTEM, null, code, 0, text, text.length / 2, null);
  return `${fromWide(text).trim().replace(/\.$/, "") || "unknown error"} (Windows error ${code})`;
}

/**
 * Returns what a program has printed, with line feeds only. Programs print UTF-8, UTF-16, or the code page of the
 * console, without indicating which. The bytes may begin and end within a character.
 */
export function consoleText(bytes: Uint8Array): string {
  return decoded(bytes).replaceAll("\r\n", "\n");
}

function decoded(bytes: Uint8Array): string {
  if (bytes[1] === 0 || (bytes[0] === 0xff && bytes[1] === 0xfe)) return new TextDecoder("utf-16le").decode(bytes);
  const text = new TextDecoder().decode(bytes);
  // Only long output is truncated, so only there may an invalid character at either end be ignored.
  if (!(bytes.length < 4_096 ? text : text.slice(3, -1)).includes("\ufffd")) return text;
  const wide = new Uint16Array(bytes.length);
  const count = kernel32().MultiByteToWideChar(CP_OEMCP, 0, bytes.slice(), bytes.length, wide, wide.length);
  return new TextDecoder("utf-16le").decode(wide.subarray(0, count));
}
