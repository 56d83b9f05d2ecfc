import { duration } from "../../base/durations.ts";
import { given } from "../../base/defined.ts";
import { connect } from "node:net";
import { later, onAbort } from "../../base/callbacks.ts";

/** The address to connect to, and the address of this machine to connect from. */
export interface BoundTarget {
  host: string;
  port: number;
  address?: string;
}

/** Opens a TCP connection and closes it at once. Returns the milliseconds that it took. */
export function boundConnect(
  { host, port, address }: BoundTarget,
  withinMs: number,
  signal: AbortSignal,
): Promise<number> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const startedMs = performance.now();
    const socket = connect({ host, port, ...given({ localAddress: address }) });
    const end = (settle: () => void) => {
      clearTimeout(timer);
      off();
      socket.destroy();
      settle();
    };
    const off = onAbort("the end of a connection", signal, () => end(() => reject(signal.reason)));
    const timer = later("the deadline of a connection", withinMs, () => {
      end(() => reject(new Error(`no answer within ${duration(withinMs)}`)));
    });
    socket.once("connect", () => end(() => resolve(performance.now() - startedMs)));
    socket.on("error", (error) => end(() => reject(error)));
  });
}
