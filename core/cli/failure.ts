/**
 * Determines the message and the exit status for an error that ends a command. Each kind of error has a numeric code,
 * which is appended to the message so that the user can pass it to `baton explain`.
 *
 * @module
 */
import { IdentityError } from "../agent/identity.ts";
import { InterconnectError } from "../agent/interconnect/interconnect.ts";
import { KeyError } from "../agent/keys/key.ts";
import { StateError } from "../agent/state/state_directory.ts";
import { faultCodeOf, messageOf } from "../agent/fault_text.ts";
import { WatchdogError } from "../agent/power/watchdog.ts";
import { ConfigError } from "../config/problem.ts";
import { explained, Fault, FAULT_CODES, type FaultCode, referenceOf } from "../base/fault.ts";
import { StatusError } from "../http/refusal.ts";
import { PluginError } from "../plugin/loader.ts";
import { UsageError, WorkError } from "./command.ts";
import type { Failure } from "./result.ts";

/** The message and the exit status of an error. */
export interface DescribedFailure {
  text: string;
  /** 1: failure; 2: usage error. */
  status: 1 | 2;
  /** True when each line begins with a file and a line number. */
  located?: boolean;
  /** The fields that `--json` prints besides the message. */
  details?: object;
}

/** Returns a failure as `--json` prints it. */
export function failureOf({ text, details }: DescribedFailure): Failure {
  return { error: text, explain: referenceOf(text)!, ...details };
}

/** An error class whose message is meant for the operator. */
// deno-lint-ignore no-explicit-any -- the constructors take different things, and none is called.
type ErrorClass = abstract new (...args: any[]) => Error;

/** The error classes that have a fixed code and exit status. */
const ERROR_CLASSES: readonly (readonly [ErrorClass, FaultCode, 1 | 2])[] = [
  [IdentityError, FAULT_CODES.identity, 2],
  [KeyError, FAULT_CODES.key, 2],
  [PluginError, FAULT_CODES.fileType, 2],
  [StateError, FAULT_CODES.stateDirectory, 1],
  [InterconnectError, FAULT_CODES.port, 1],
  [StatusError, FAULT_CODES.port, 1],
  [WatchdogError, FAULT_CODES.watchdog, 1],
];

/** Returns the message for any value that a command can throw. */
export function describeFailure(error: unknown): DescribedFailure {
  if (error instanceof ConfigError) {
    return { text: error.toString(), status: 2, located: true, details: { problems: error.problems } };
  }
  if (error instanceof Fault) return { text: explained(messageOf(error), faultCodeOf(error)), status: 1 };
  if (error instanceof UsageError) return { text: explained(error.message, error.code), status: 2 };
  if (error instanceof WorkError) {
    return { text: explained(error.message, error.code), status: 1, details: error.details };
  }
  const kind = ERROR_CLASSES.find(([kind]) => error instanceof kind);
  if (kind !== undefined) return { text: explained((error as Error).message, kind[1]), status: kind[2] };
  // An unexpected error: a bug report needs the stack.
  const text = error instanceof Error ? error.stack ?? error.message : String(error);
  return { text: explained(text, faultCodeOf(error)), status: 1 };
}
