/**
 * Reads and writes the Windows registry below HKEY_LOCAL_MACHINE.
 *
 * @module
 */
import { advapi32 } from "./advapi32.ts";
import { fromWide, wide } from "./library.ts";

const MACHINE = 0xffff_ffff_8000_0002n;
const [RRF_RT_ANY, RRF_NOEXPAND] = [0xffff, 0x1000_0000];
const REG = { expandedText: 2, number: 4, texts: 7 } as const;

/** Returns the bytes of a value of at most 4 KiB, or undefined if it can't be read. */
export async function readValue(key: string, name: string): Promise<Uint8Array | undefined> {
  const [bytes, size] = [new Uint8Array(4_096), Uint32Array.of(4_096)];
  const error = await advapi32().RegGetValueW(MACHINE, wide(key), wide(name), RRF_RT_ANY, null, bytes, size);
  return error === 0 ? bytes.subarray(0, size[0]) : undefined;
}

/** Returns a string value without expanding its variables, or undefined if it can't be read completely. */
export async function readUnexpanded(key: string, name: string): Promise<string | undefined> {
  const [bytes, size] = [new Uint8Array(65_536), Uint32Array.of(65_536)];
  const flags = RRF_RT_ANY | RRF_NOEXPAND;
  const error = await advapi32().RegGetValueW(MACHINE, wide(key), wide(name), flags, null, bytes, size);
  return error === 0 ? fromWide(bytes.subarray(0, size[0])) : undefined;
}

/** Returns a multi-string value; an empty list if it can't be read. */
export async function readTexts(key: string, name: string): Promise<string[]> {
  return new TextDecoder("utf-16le").decode(await readValue(key, name)).split("\0").filter((text) => text !== "");
}

/** Writes a value, and creates its key. Returns the error of Windows, or 0. */
export function writeValue(key: string, name: string, value: string | number | string[]): Promise<number> {
  const [type, data] = typeof value === "string"
    ? [REG.expandedText, wide(value)]
    : typeof value === "number"
    ? [REG.number, Uint32Array.of(value)]
    : [REG.texts, wide(value.map((text) => `${text}\0`).join(""))];
  return advapi32().RegSetKeyValueW(MACHINE, wide(key), wide(name), type, data, data.byteLength);
}

/** Removes a key, if it can. */
export async function removeKey(key: string): Promise<void> {
  await advapi32().RegDeleteKeyW(MACHINE, wide(key));
}
