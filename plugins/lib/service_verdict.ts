/** The verdict of a monitor whose request to a service has failed. */
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { CheckContext } from "../../core/plugin/check_context.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";
import type { Verdict } from "../../core/plugin/verdict.ts";

/** Returns the verdict for a symptom. A busy service gets only a warning: a restart would drop its clients. */
export function serviceVerdict(symptom: Symptom, message: string): Verdict {
  const code = symptom === "silent" ? FAULT_CODES.timeout : FAULT_CODES.requestFailed;
  return { status: symptom === "overloaded" || symptom === "lock-wait" ? "warning" : "error", code, symptom, message };
}

/** The option for services that have no error reply for their connection limit. */
export const CLOSES_WHEN_FULL: OptionSpecs[string] = {
  type: "boolean",
  description: "set if the service closes new connections at its connection limit, as nginx and Samba do; a " +
    "connection that is closed without a response is then only a warning, unless the service has no client",
};

/** Returns whether a socket's error, or its cause, means that the service has accepted the connection and closed it. */
export function isReset(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code, cause } = error as Error & { code?: unknown };
  return code === "ECONNRESET" || code === "EPIPE" || isReset(cause);
}

/** Returns the verdict for a connection that the service has closed without a response. */
export function resetVerdict(label: string, isFull = false): Verdict {
  const message = `${label} closed the connection without a response`;
  return isFull
    ? serviceVerdict("overloaded", `${message}, as it does at its connection limit`)
    : serviceVerdict("connection-reset", message);
}

/** Returns whether such a connection may mean that the service is at its connection limit. */
export async function mayBeFull({ options, isDeserted }: CheckContext<{ closesWhenFull?: boolean }>): Promise<boolean> {
  return options.closesWhenFull === true && !await isDeserted?.();
}
