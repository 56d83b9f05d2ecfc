/**
 * Keeps the agent's code in memory. Under memory pressure the kernel drops pages of executables first, even without
 * swap, and an agent that has to read them back from a busy disk misses its heartbeats.
 *
 * Only pages that the agent has used are locked, so it needs no more memory. The heaps are not locked, because V8 could
 * then no longer give pages back. Children inherit no lock.
 *
 * @module
 */

const SYMBOLS = { mlock2: { parameters: ["usize", "usize", "u32"], result: "i32" } } as const;
const MLOCK_ONFAULT = 1;
/** Matches a private, read-only mapping of a file in proc_pid_maps(5). */
const CODE = /^([\da-f]+)-([\da-f]+) r-[x-]p \S+ \S+ [1-9]/gm;

/** Locks the executable and its libraries, as far as this process is permitted to. Never throws. */
export function keepCodeResident(): void {
  if (Deno.build.os !== "linux") return;
  try {
    const mappings = Deno.readTextFileSync("/proc/self/maps").matchAll(CODE);
    const libc = Deno.dlopen("libc.so.6", SYMBOLS);
    for (const [, from, to] of mappings) {
      libc.symbols.mlock2(BigInt(`0x${from}`), BigInt(`0x${to}`) - BigInt(`0x${from}`), MLOCK_ONFAULT);
    }
    libc.close();
  } catch {
    // A C library without the call: the agent works, and can be paged out.
  }
}
