/**
 * Returns freed memory to the system. The C library keeps what the runtime has used to read and compile the program,
 * although an agent never needs that much again.
 *
 * @module
 */

const SYMBOLS = { malloc_trim: { parameters: ["usize"], result: "i32", nonblocking: true } } as const;

/** Does its work on another thread. Never rejects. */
export async function returnFreeMemory(): Promise<void> {
  if (Deno.build.os !== "linux") return;
  try {
    const libc = Deno.dlopen("libc.so.6", SYMBOLS);
    await libc.symbols.malloc_trim(0n).finally(() => libc.close());
  } catch {
    // The C library lacks the call, so the agent just uses more memory.
  }
}
