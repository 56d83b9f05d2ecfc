/**
 * The memory of this machine.
 *
 * @module
 */

/** Returns how much memory the machine can still give to programs, including the caches that it would drop. */
export function availableBytes(): number {
  const { available, free } = Deno.systemMemoryInfo();
  // On Windows the runtime reports this figure as `free`, and leaves `available` at 0.
  return Deno.build.os === "windows" ? free : available;
}
