/// <reference lib="deno.worker" />
/**
 * The entry point of the worker thread that runs drop-in plugins in a host process. It has only their permissions.
 * Whatever it does, the host's main thread keeps running and can exit the process.
 *
 * @module
 */
import { useMainModule } from "../base/own_command.ts";
import { createOs, SANDBOX_VARIABLE } from "../os/mod.ts";
import { PluginThread } from "./plugin_thread.ts";
import type { ThreadStart } from "./protocol.ts";

self.addEventListener("message", async ({ data: start }: MessageEvent<ThreadStart>) => {
  useMainModule(start.mainModule);
  const local = await createOs({ [SANDBOX_VARIABLE]: start.machine });
  const thread = new PluginThread(start, { local, hostname: start.hostname });
  // An uncaught error would end the thread without a hint about its cause.
  self.addEventListener("error", (raised) => {
    raised.preventDefault();
    thread.reportFailure("an uncaught error", raised.error ?? raised.message);
  });
  self.addEventListener("unhandledrejection", (raised) => {
    raised.preventDefault();
    thread.reportFailure("an unhandled rejection", raised.reason);
  });
  thread.begin();
}, { once: true });
