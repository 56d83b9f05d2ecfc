/**
 * Reads and writes structures of C by the names of their fields.
 *
 * @module
 */

/** The size of a structure, and the offset and size of each field that is used, in bytes. */
export interface Layout<Field extends string = string> {
  size: number;
  fields: Readonly<Record<Field, readonly [offset: number, size: number]>>;
}

/** Keeps the memory that a structure points to alive for as long as the structure's buffer. */
const POINTED_TO = new WeakMap<ArrayBuffer, BufferSource[]>();

/** One structure. Numbers are unsigned and little-endian. */
export class Struct<Field extends string> {
  constructor(
    private readonly layout: Layout<Field>,
    readonly bytes: Uint8Array<ArrayBuffer> = new Uint8Array(new ArrayBuffer(layout.size)),
  ) {}

  /** Returns a view of the bytes of a field, not a copy. */
  field(name: Field): Uint8Array<ArrayBuffer> {
    const [offset, size] = this.layout.fields[name];
    return this.bytes.subarray(offset, offset + size);
  }

  big(name: Field): bigint {
    return this.field(name).reduceRight((sum, byte) => sum << 8n | BigInt(byte), 0n);
  }

  number(name: Field): number {
    return Number(this.big(name));
  }

  /** Follows a pointer to what Windows has written behind the structure, in the same buffer. */
  dereference(name: Field): Uint8Array<ArrayBuffer> {
    return this.bytes.subarray(Number(this.big(name) - Deno.UnsafePointer.value(Deno.UnsafePointer.of(this.bytes))));
  }

  /** Sets fields to numbers, or to the addresses of buffers. */
  set(values: Partial<Record<Field, number | bigint | BufferSource>>): this {
    for (const [name, value] of Object.entries(values) as [Field, number | bigint | BufferSource][]) {
      const number = typeof value === "object" ? this.#addressOf(value) : BigInt(value);
      const field = this.field(name);
      field.set(field.map((_, index) => Number(number >> BigInt(8 * index) & 0xffn)));
    }
    return this;
  }

  #addressOf(memory: BufferSource): bigint {
    POINTED_TO.set(this.bytes.buffer, [...POINTED_TO.get(this.bytes.buffer) ?? [], memory]);
    return Deno.UnsafePointer.value(Deno.UnsafePointer.of(memory));
  }
}
