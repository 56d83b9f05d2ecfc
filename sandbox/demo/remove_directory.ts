/** The longest wait for programs to close their files, in milliseconds. */
const RELEASED_MS = 10_000;
/** The delay between two attempts, in milliseconds. */
const AGAIN_MS = 100;

/**
 * Removes a directory in which agents have run. On Windows their dead man's switches run from it, and exit shortly
 * after them. On any system, a terminating thread may still create a file. Throws if the directory stays in use.
 * (Deno's `rm` ignores `maxRetries`.)
 */
export async function removeDirectory(directory: string): Promise<void> {
  for (const endMs = performance.now() + RELEASED_MS;;) {
    try {
      return await Deno.remove(directory, { recursive: true });
    } catch (error) {
      const passes = Deno.build.os === "windows" || /not empty/i.test(String(error));
      if (!passes || error instanceof Deno.errors.NotFound || performance.now() > endMs) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
  }
}
