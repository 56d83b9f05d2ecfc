/**
 * Sends AWS calls that change something only while this server holds the group's lease. EC2 has no compare-and-swap, so
 * a call that is still in flight when the lease expires could undo the work of the next active server. A call is
 * therefore sent only if enough of the lease remains for it to take effect.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Socket } from "node:net";
import { duration, measured } from "../base/durations.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";

/** The lease time that must remain to send such a call: a round trip plus EC2's processing time. */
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
 * Returns the milliseconds of lease that remain for the call. Throws an uncertain `Fault` if too few remain. If no
 * lease applies (`undefined`), there is no limit.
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

/** The part of an SDK command through which its request can be intercepted. */
interface Interceptable {
  // deno-lint-ignore no-explicit-any -- each command types its own steps; this one passes through whatever it gets.
  middlewareStack: { add(middleware: any, options: any): void };
}

/** The hooks that run before a change is sent. */
export interface LeaseCheck {
  /** Checks the lease. Throws when the change must not be sent. */
  check(): void;
  /** Called right before the request is written to the socket. */
  writing?: (() => void) | undefined;
}

/**
 * Makes the command run `leaseCheck` one last time, after the credentials are fetched, the request is signed and its
 * connection is established, when only the write to the socket remains.
 */
export function withFinalLeaseCheck<Command extends Interceptable>(command: Command, leaseCheck: LeaseCheck): Command {
  const check = () => {
    leaseCheck.check();
    leaseCheck.writing?.();
  };
  const middleware = (next: (input: unknown) => unknown) => (input: unknown) => {
    // Also checked before connecting, in case the later check is not possible.
    leaseCheck.check();
    return withPreWriteCheck(check, () => next(input));
  };
  command.middlewareStack.add(middleware, { step: "deserialize", priority: "low", name: "batonLease" });
  return command;
}

// The lease is checked right before a request is written, once its connection is established. The DNS lookup, the TCP
// and TLS handshakes and perhaps a proxy come first, and can take seconds on a bad network. A change that is written
// after the lease has expired could undo the work of another server.
//
// The check is passed in an `AsyncLocalStorage`, because nothing else from the call reaches the HTTP agent.

/** Throws if the request must no longer be written. */
type PreWriteCheck = () => void;

const preWriteChecks = new AsyncLocalStorage<PreWriteCheck>();
/** Sockets that are known to have finished connecting. */
const connectedSockets = new WeakSet<Socket>();

/** Runs `call`, and runs `check` right before each of its requests is written. */
export function withPreWriteCheck<Result>(check: PreWriteCheck, call: () => Result): Result {
  return preWriteChecks.run(check, call);
}

/** The methods by which a `ClientRequest` receives its socket or an error. Node's types declare them only in part. */
interface PendingRequest {
  destroyed: boolean;
  onSocket(socket: Socket | null | undefined, error?: Error | null): void;
  destroy(error?: Error): unknown;
}

/**
 * Requests that their callers have aborted. If the socket was reused, the runtime mistakes its closing for that of an
 * idle connection, and would resend the request on another.
 */
const abortedRequests = new WeakSet<object>();

/**
 * Withholds the socket from `request` until it is connected, whether the socket is new, reused or waited for in a
 * queue. Then runs the pre-write check: either the request gets the socket, or it gets the check's error and the socket
 * is closed. An HTTP agent calls this before it does anything else with a request.
 */
export function deferSocket(request: object): void {
  const pending = request as PendingRequest;
  if (abortedRequests.has(request)) {
    pending.onSocket = (socket) => void socket?.destroy();
    return;
  }
  const check = preWriteChecks.getStore();
  if (check === undefined) return;
  const assignSocket = pending.onSocket.bind(pending);
  const destroy = pending.destroy.bind(pending);
  let connecting: Socket | undefined;
  pending.onSocket = (socket, error) => {
    if (error || !socket) return assignSocket(socket, error);
    connecting = socket;
    whenConnected(socket, (failed) => {
      connecting = undefined;
      if (failed !== undefined) return assignSocket(null, failed);
      // A request that was aborted in the meantime writes nothing, and releases the socket.
      if (pending.destroyed) return assignSocket(socket);
      try {
        check();
      } catch (fault) {
        socket.destroy();
        return assignSocket(null, fault as Error);
      }
      assignSocket(socket);
    });
  };
  pending.destroy = (error) => {
    abortedRequests.add(request);
    const result = destroy(error);
    // Keeps the normal behaviour: aborting a request closes the connection that is being opened for it.
    connecting?.destroy();
    return result;
  };
}

/** Returns the event that signals that a socket is connected, including the TLS handshake if the socket started one. */
export function connectEventOf(socket: Socket): "connect" | "secureConnect" {
  return (socket as { secureConnecting?: boolean }).secureConnecting === true ? "secureConnect" : "connect";
}

/** Calls `callback` once: when the socket is connected, or with the error if it fails. */
function whenConnected(socket: Socket, callback: (failed?: Error) => void): void {
  const event = connectEventOf(socket);
  if (socket.destroyed) return callback(closedError(socket));
  if (connectedSockets.has(socket) || (event === "connect" && !socket.connecting)) return callback();
  const off = () => {
    socket.removeListener(event, onConnect);
    socket.removeListener("error", onError);
    socket.removeListener("close", onClose);
  };
  const onConnect = () => {
    off();
    connectedSockets.add(socket);
    callback();
  };
  const onError = (error: Error) => {
    off();
    // Errors after the connection was abandoned don't matter.
    socket.on("error", () => {});
    callback(error);
  };
  const onClose = () => onError(closedError(socket));
  socket.once(event, onConnect);
  socket.once("error", onError);
  socket.once("close", onClose);
}

function closedError(socket: Socket): Error {
  if (socket.errored) return socket.errored;
  return Object.assign(new Error("the connection was closed before the request was sent"), { code: "ECONNRESET" });
}
