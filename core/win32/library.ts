/**
 * Loads Windows DLLs through FFI, and converts values for them.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** A handle or an address. 0 is none. */
export type Handle = bigint;
/** The value that some functions return on failure, instead of 0. */
export const INVALID_HANDLE: Handle = 0xffff_ffff_ffff_ffffn;

/**
 * Returns a function that loads a DLL on first use and returns its functions. The DLL is loaded by its full path,
 * because Windows would otherwise search the executable's directory first.
 */
export function library<const Symbols extends Deno.ForeignLibraryInterface>(name: string, symbols: Symbols) {
  let loaded: Deno.DynamicLibrary<Symbols>["symbols"] | undefined;
  return () => {
    if (loaded) return loaded;
    const path = systemFile(`${name}.dll`);
    const functions: Record<string, unknown> = { ...Deno.dlopen(path, symbols).symbols };
    for (const [key, symbol] of Object.entries(symbols)) {
      if (symbol.optional && !hasFunction(path, key)) functions[key] = null;
      else if ("nonblocking" in symbol) functions[key] = retainingArguments(functions[key] as Call);
    }
    return loaded = functions as NonNullable<typeof loaded>;
  };
}

/** Probes with a blocking symbol, because only for those does Deno report a missing optional function as null. */
function hasFunction(path: string, name: string): boolean {
  const probe = Deno.dlopen(path, { wanted: { name, parameters: [], result: "void", optional: true } });
  const found = probe.symbols.wanted !== null;
  probe.close();
  return found;
}

type Call = (...args: unknown[]) => Promise<unknown>;

/** The arguments of the calls that run in other threads. */
const inFlight = new Set<unknown[]>();

/** Keeps the arguments, and what they point to, from the garbage collector until the call has returned. */
function retainingArguments(call: Call): Call {
  return async (...args) => {
    inFlight.add(args);
    try {
      return await call(...args);
    } finally {
      inFlight.delete(args);
    }
  };
}

/** Returns the path of a file in the Windows system directory. */
export function systemFile(name: string): string {
  return `${Deno.env.get("SystemRoot") ?? "C:\\Windows"}\\System32\\${name}`;
}

/** Encodes a string as NUL-terminated UTF-16. */
export function wide(text: string): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(new ArrayBuffer(2 * text.length + 2));
  bytes.set(Buffer.from(text, "utf16le"));
  return bytes;
}

/** Decodes UTF-16 up to the first NUL. */
export function fromWide(bytes: Uint8Array): string {
  return new TextDecoder("utf-16le").decode(bytes).split("\0", 1)[0]!;
}

/** Returns an absolute path in the form that may be longer than 260 characters. */
export function longPath(path: string): Uint8Array<ArrayBuffer> {
  return wide(path.length > 240 && /^[a-z]:\\/i.test(path) ? `\\\\?\\${path}` : path);
}

/** Returns a copy of memory that Windows has handed out. */
export function bytesAt(address: Handle, length: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  if (length > 0) Deno.UnsafePointerView.copyInto(Deno.UnsafePointer.create(address)!, bytes);
  return bytes;
}
