/**
 * Tells systemd that the agent is ready, and that its loop still turns. The protocol is that of sd_notify(3).
 *
 * @module
 */
import { every } from "../../base/callbacks.ts";
import type { ServiceManager } from "../service_manager.ts";

/** Returns systemd, or undefined if it waits for no message of this process. */
export function joinSystemd(env: Readonly<Record<string, string>> = Deno.env.toObject()): ServiceManager | undefined {
  const { NOTIFY_SOCKET: path, WATCHDOG_USEC: limit } = env;
  if (!path || Deno.build.os !== "linux") return undefined;
  // The kernel names a socket with an empty path. Without any path, Deno 2.7 leaves a file that blocks the next start.
  const socket = Deno.listenDatagram({ transport: "unixpacket", path: "" });
  let waiting = 0;
  const send = async (text: string) => {
    waiting++;
    // If systemd hears nothing, it ends the agent, and says why.
    await socket.send(new TextEncoder().encode(text), { transport: "unixpacket", path: path.replace(/^@/, "\0") })
      .catch(() => {});
    waiting--;
  };
  const timer = Number(limit) > 0
    ? every("the watchdog of systemd", Number(limit) / 4_000, () => void (waiting === 0 && send("WATCHDOG=1")))
    : undefined;
  return {
    ready: () => void send("READY=1"),
    ended() {
      clearInterval(timer);
      socket.close();
      return Promise.resolve();
    },
  };
}
