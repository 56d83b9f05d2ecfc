import { portsInUse } from "../../sandbox/demo/ports.ts";

/**
 * Resolves when a listener that was closed is gone. A program that another thread is starting holds a copy of every
 * socket for a moment, and the kernel accepts connections for it.
 */
export async function untilClosed(port: number): Promise<void> {
  for (let attempts = 0; Deno.build.os === "linux" && portsInUse(/^0A$/).has(port); attempts++) {
    if (attempts === 1_000) throw new Error(`somebody still listens on port ${port}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
