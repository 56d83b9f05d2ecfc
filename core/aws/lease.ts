/**
 * Enforces the lease for calls that change something. EC2 has no compare-and-swap, so a call that is still in progress
 * when the lease ends could undo what the successor has done. A call is sent only while there is time for it to take
 * effect.
 *
 * @module
 */
import { duration, measured } from "../base/durations.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";
import { lookedAt } from "./lease_check.ts";

/** The milliseconds of lease that must be left to send such a call: a round trip and EC2's own work. */
const MIN_LEASE_MS = 50;

/** Throws a `Fault` unless the caller is a fence: nothing else may stop a server. */
export function requireFence(call: AwsCall, fence: boolean): void {
  if (fence) return;
  throw new Fault(
    FAULT_CODES.internal,
    `${call.action} of ${call.subject} was not sent: only a fence stops instances`,
    {
      symptom: "baton-failed",
      remedy: "stop the server with a type of kind fence, or by hand",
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
  const left = leftMs > 0 ? `this server's lease ends in ${measured(leftMs)}` : "this server has no lease";
  throw new Fault(
    FAULT_CODES.requestFailed,
    `${call.action} of ${call.subject} was not sent: ${left}, and a late call could undo what another server has ` +
      `done (it needs at least ${duration(MIN_LEASE_MS)})`,
    {
      symptom: "no-lease",
      uncertain: true,
      remedy: "find out why this server lost contact with the majority; it tries again with its next lease",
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
