/**
 * Checks the lease right before a request is written, when its connection is up. Between the call and that moment there
 * are a name lookup, the TCP and TLS handshakes and perhaps a proxy, which can take seconds on a bad network. A change
 * that is written after the lease has ended could undo the work of another server.
 *
 * The check travels with the call in an asynchronous context, because nothing else of the call reaches the connection.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Socket } from "node:net";

/** Throws when the request must not be written any more. */
export type Look = () => void;

const looks = new AsyncLocalStorage<Look>();
/** Connections that have been up before. */
const up = new WeakSet<Socket>();

/** Runs `call`, and runs `look` right before each of its requests is written. */
export function lookedAt<Result>(look: Look, call: () => Result): Result {
  return looks.run(look, call);
}

/** How a request gets its connection, or the reason why it gets none; Node's own types know only half of this. */
interface Waiting {
  destroyed: boolean;
  onSocket(socket: Socket | null | undefined, error?: Error | null): void;
  destroy(error?: Error): unknown;
}

/**
 * Requests that their callers have given up. If their connection was used before, the runtime takes its end for that of
 * an idle one, and would write them again on another.
 */
const abandoned = new WeakSet<object>();

/**
 * Holds back the connection of `request` (new, kept alive, or queued for) until it is up. Then the check decides: the
 * request gets the connection, or it gets the error of the check and the connection is closed. Agents call this before
 * they do anything else with a request.
 */
export function holdBack(request: object): void {
  const waiting = request as Waiting;
  if (abandoned.has(request)) {
    waiting.onSocket = (socket) => void socket?.destroy();
    return;
  }
  const look = looks.getStore();
  if (look === undefined) return;
  const take = waiting.onSocket.bind(waiting);
  const destroy = waiting.destroy.bind(waiting);
  let coming: Socket | undefined;
  waiting.onSocket = (socket, error) => {
    if (error || !socket) return take(socket, error);
    coming = socket;
    whenUp(socket, (failed) => {
      coming = undefined;
      if (failed !== undefined) return take(null, failed);
      // A request that was abandoned meanwhile writes nothing, and returns the connection.
      if (waiting.destroyed) return take(socket);
      try {
        look();
      } catch (fault) {
        socket.destroy();
        return take(null, fault as Error);
      }
      take(socket);
    });
  };
  waiting.destroy = (error) => {
    abandoned.add(request);
    const result = destroy(error);
    // As without holding back: abandoning a request closes the connection that is being opened for it.
    coming?.destroy();
    return result;
  };
}

/** Returns the event that reports a socket as up, including TLS when the socket has started it itself. */
export function eventOfUp(socket: Socket): "connect" | "secureConnect" {
  return (socket as { secureConnecting?: boolean }).secureConnecting === true ? "secureConnect" : "connect";
}

/** Calls `told` once, when the connection is up or with the reason why it is not. */
function whenUp(socket: Socket, told: (failed?: Error) => void): void {
  const event = eventOfUp(socket);
  if (socket.destroyed) return told(gone(socket));
  if (up.has(socket) || (event === "connect" && !socket.connecting)) return told();
  const off = () => {
    socket.removeListener(event, onUp);
    socket.removeListener("error", onError);
    socket.removeListener("close", onClose);
  };
  const onUp = () => {
    off();
    up.add(socket);
    told();
  };
  const onError = (error: Error) => {
    off();
    // Errors after the connection was abandoned don't matter.
    socket.on("error", () => {});
    told(error);
  };
  const onClose = () => onError(gone(socket));
  socket.once(event, onUp);
  socket.once("error", onError);
  socket.once("close", onClose);
}

function gone(socket: Socket): Error {
  if (socket.errored) return socket.errored;
  return Object.assign(new Error("the connection was closed before the request was sent"), { code: "ECONNRESET" });
}
