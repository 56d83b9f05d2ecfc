/**
 * Reads the headers of executables: the machine that they are for, and where a compiled program begins in them.
 * Sources: the System V ABI (ELF), and Microsoft's "PE Format".
 *
 * @module
 */
import { BuildError } from "./build_error.ts";

/** The bytes that contain all headers that are read. */
const HEAD_BYTES = 4_096;
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: "linux-x64", 183: "linux-arm64" };
const PE_MACHINES: Readonly<Record<number, string>> = { 0x8664: "windows-x64" };
/** The type of a section that takes no space in the file (SHT_NOBITS). */
const NOBITS = 8;
/** Offsets from the signature of a 64-bit PE file. */
const PE = { sections: 6, optionalSize: 20, optional: 24, alignment: 56, imageSize: 80, resources: 152 } as const;
/** Offsets in the header of a section, and its length. */
const SECTION = { memorySize: 8, address: 12, fileSize: 16, offset: 20, bytes: 40 } as const;

/** Returns the name of the target whose machines can run this file, or undefined when there is none. */
export async function machineOf(path: string): Promise<string | undefined> {
  using file = await Deno.open(path);
  const head = new Uint8Array(HEAD_BYTES);
  const view = new DataView(head.buffer, 0, (await file.read(head)) ?? 0);
  if (view.byteLength < 64) return undefined;
  if (isElf64(view)) return ELF_MACHINES[view.getUint16(18, true)];
  const peAt = peHeaderAt(view);
  return peAt === undefined ? undefined : PE_MACHINES[view.getUint16(peAt + 4, true)];
}

/**
 * Returns the end of a 64-bit little-endian ELF file according to its own headers, in bytes. Data after that was
 * appended, and the kernel never loads it. Undefined for any other file.
 */
export function elfEnd(bytes: Uint8Array): number | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.byteLength < 64 || !isElf64(view)) return undefined;
  const table = (at: number, sizeAt: number, countAt: number) => ({
    start: Number(view.getBigUint64(at, true)),
    size: view.getUint16(sizeAt, true),
    count: view.getUint16(countAt, true),
  });
  const segments = table(32, 54, 56);
  const sections = table(40, 58, 60);
  let end = Math.max(segments.start + segments.size * segments.count, sections.start + sections.size * sections.count);
  if (end > view.byteLength) return undefined;
  for (let index = 0; index < segments.count; index++) {
    const at = segments.start + index * segments.size;
    end = Math.max(end, Number(view.getBigUint64(at + 8, true)) + Number(view.getBigUint64(at + 32, true)));
  }
  for (let index = 0; index < sections.count; index++) {
    const at = sections.start + index * sections.size;
    if (view.getUint32(at + 4, true) === NOBITS) continue;
    end = Math.max(end, Number(view.getBigUint64(at + 24, true)) + Number(view.getBigUint64(at + 32, true)));
  }
  return end <= view.byteLength ? end : undefined;
}

/**
 * Returns the end of a PE file without the section `.pedata`, which `deno compile` has added as the last one, in bytes.
 * Undefined for any other file.
 */
export function peEnd(bytes: Uint8Array): number | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const last = lastSectionAt(view);
  if (last === undefined || new TextDecoder().decode(bytes.subarray(last, last + 8)) !== ".pedata\0") return undefined;
  const before = last - SECTION.bytes;
  const end = view.getUint32(before + SECTION.offset, true) + view.getUint32(before + SECTION.fileSize, true);
  return end <= view.byteLength ? end : undefined;
}

/** Returns the runtime of an executable that `deno compile` has made. Throws a {@linkcode BuildError} for others. */
export function withoutProgram(bytes: Uint8Array): Uint8Array {
  const end = elfEnd(bytes) ?? peEnd(bytes);
  if (end === undefined) throw new BuildError("the file is not an executable compiled by Deno");
  const runtime = bytes.slice(0, end);
  const view = new DataView(runtime.buffer);
  const [peAt, last] = [peHeaderAt(view), lastSectionAt(view)];
  if (peAt === undefined || last === undefined) return runtime;
  // The headers of a PE file still name the section, count its memory, and find the resources in it.
  const before = last - SECTION.bytes;
  const memory = view.getUint32(before + SECTION.address, true) + view.getUint32(before + SECTION.memorySize, true);
  const alignment = view.getUint32(peAt + PE.alignment, true);
  runtime.fill(0, last, last + SECTION.bytes);
  view.setUint16(peAt + PE.sections, view.getUint16(peAt + PE.sections, true) - 1, true);
  view.setUint32(peAt + PE.imageSize, Math.ceil(memory / alignment) * alignment, true);
  view.setBigUint64(peAt + PE.resources, 0n);
  return runtime;
}

function peHeaderAt(view: DataView): number | undefined {
  if (view.byteLength < 64 || view.getUint16(0) !== 0x4d5a) return undefined;
  const at = view.getUint32(60, true);
  return at + PE.optional <= view.byteLength && view.getUint32(at) === 0x50450000 ? at : undefined;
}

/** Returns where the header of the last section is, in a PE file with two or more. */
function lastSectionAt(view: DataView): number | undefined {
  const peAt = peHeaderAt(view);
  if (peAt === undefined) return undefined;
  const count = view.getUint16(peAt + PE.sections, true);
  const at = peAt + PE.optional + view.getUint16(peAt + PE.optionalSize, true) + (count - 1) * SECTION.bytes;
  return count >= 2 && at + SECTION.bytes <= view.byteLength ? at : undefined;
}

/** Returns true for a 64-bit little-endian ELF file. */
function isElf64(view: DataView): boolean {
  return view.getUint32(0) === 0x7f454c46 && view.getUint16(4) === 0x0201;
}
