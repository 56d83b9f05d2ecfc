/**
 * The entry point of a host, the child process that runs drop-in plugins. It is the same executable, started again by
 * the agent. Its main thread runs no plugin code, so it always responds, can kill the programs of plugins, and exits
 * when the agent is gone.
 *
 * @module
 */
import { createOs } from "../os/mod.ts";
import { FrameReader, HEAD_BYTES } from "./frames.ts";
import { HostMain } from "./host_main.ts";
import type { ToHost } from "./protocol.ts";

/**
 * Runs until standard input closes, because the agent has exited or no longer needs the host. Returns the exit status.
 */
export async function main(): Promise<number> {
  const input = Deno.stdin.readable.getReader();
  let host: HostMain | undefined;
  try {
    let first: Uint8Array = new Uint8Array(0);
    while (first.length < HEAD_BYTES) {
      const { done, value } = await input.read();
      if (done) return 2;
      const longer = new Uint8Array(first.length + value.length);
      longer.set(first);
      longer.set(value, first.length);
      first = longer;
    }
    host = new HostMain(first.slice(0, HEAD_BYTES), await createOs());
    const frames = new FrameReader(new Uint8Array(0), () => {});
    for (let chunk: Uint8Array | undefined = first.subarray(HEAD_BYTES); chunk !== undefined;) {
      for (const message of frames.add(chunk)) host.receive(message as ToHost);
      const { done, value } = await input.read();
      chunk = done ? undefined : value;
    }
    return 0;
  } catch (error) {
    // A plugin has closed or read the input that only this thread may read.
    host?.reportFailure(
      "it can no longer receive the agent's requests, probably because plugin code closed or read standard input " +
        `(${error instanceof Error ? error.message : String(error)})`,
    );
    return 1;
  } finally {
    await host?.end();
  }
}

if (import.meta.main) Deno.exit(await main());
