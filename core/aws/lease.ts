/**
 * Enforces the lease for calls that change something. EC2 has no compare-and-swap, so a call that is still in progress
 * when the lease ends could undo what the successor has done. A call is sent only while there is time for it to take
 * effect.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Socket } from "node:net";
import { duration, measured } from "../base/durations.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";

/** The milliseconds of lease that must be left to send such a call: a round trip and EC2's own work. */
const MIN_LEASE_MS = 50;

/** Throws a `Fault` unless the caller is a fence: nothing else may stop a server. */
export function requireFence(call: AwsCall, fence: boolean): void {
  if (fence) return;
  throw new Fault(
    FAULT_CODES.internal,
    `${call.action} of ${call.subject} was not sent: only a fence plugin may stop instances`,
    {
      symptom: "baton-failed",
      remedy: "stop the server with a fence plugin, or manually",
    },
  );
}

/**
 * Returns the milliseconds that the lease leaves for the call. Throws an uncertain `Fault` when they are too few.
 * Without a lease (`undefined`) there is no limit.
 */
export function requireLease(call: AwsCall, leaseRemainingMs: (() => number) | undefined): number {
  if (!leaseRemainingMs) return Infinity;
  const leftMs = leaseRemainingMs();
  // Written so that NaN is refused too.
  if (leftMs >= MIN_LEASE_MS) return leftMs;
  const left = leftMs > 0
    ? `this server's lease on the group expires in ${measured(leftMs)}, and a request needs at least ` +
      duration(MIN_LEASE_MS)
    : "this server has no lease on the group";
  throw new Fault(
    FAULT_CODES.requestFailed,
    `${call.action} of ${call.subject} was not sent: ${left}. If sent, the request might arrive after a failover ` +
      "and undo the new active server's changes",
    {
      symptom: "no-lease",
      uncertain: true,
      remedy: "find out why this server lost quorum; Baton retries when the server has a lease again",
    },
  );
}

/** The part of an SDK command that allows to inspect its request on the way. */
interface Interceptable {
  // deno-lint-ignore no-explicit-any -- each command types its own steps; this one passes through whatever it gets.
  middlewareStack: { add(middleware: any, options: any): void };
}

/** The checks around the sending of a change. */
export interface LeaseCheck {
  /** Checks the lease. Throws when the change must not be sent. */
  check(): void;
  /** Is called right before the request is written. */
  writing?: (() => void) | undefined;
}

/**
 * Makes `leaseCheck` check the lease a last time, when the credentials are there, the request is signed and its
 * connection is up, so that only the write is left.
 */
export function withLastLook<Command extends Interceptable>(command: Command, leaseCheck: LeaseCheck): Command {
  const look = () => {
    leaseCheck.check();
    leaseCheck.writing?.();
  };
  const middleware = (next: (input: unknown) => unknown) => (input: unknown) => {
    // Also checked before connecting, in case the later check is not possible.
    leaseCheck.check();
    return lookedAt(look, () => next(input));
  };
  command.middlewareStack.add(middleware, { step: "deserialize", priority: "low", name: "batonLease" });
  return command;
}

// Checks the lease right before a request is written, when its connection is up. Between the call and that moment there
// are a name lookup, the TCP and TLS handshakes and perhaps a proxy, which can take seconds on a bad network. A change
// that is written after the lease has ended could undo the work of another server.
//
// The check travels with the call in an asynchronous context, because nothing else of the call reaches the connection.

/** Throws when the request must not be written any more. */
type Look = () => void;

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
