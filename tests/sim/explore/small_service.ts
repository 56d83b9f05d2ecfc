/**
 * A service in the explorer that a `check` probes once per interval. It may be slow to start, and may crash. The
 * invariants: its group is reported online only after it has responded, and it is recovered only after a crash.
 */
import type { Event } from "../../../core/cluster/events.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { Violation } from "../../../core/simulation/trace.ts";
import { CHECK, GROUP } from "./clusters.ts";

/** The time until a slow service answers, in milliseconds. It is within the grace period. */
const STARTS_MS = 2_500;

/** The service on one server. It is replaced, never changed. */
export interface SmallService {
  startsSlowly: boolean;
  /** From when on it answers; Infinity after a crash. */
  servesMs: number;
  /** True once it has answered since its start. */
  answered: boolean;
  /** True while its check runs. */
  checked: boolean;
}

/** The service before its first start. */
export const NEW_SERVICE: SmallService = { startsSlowly: false, servesMs: -Infinity, answered: false, checked: false };

/** Returns the service after its start command. */
export function started(service: SmallService, nowMs: number): SmallService {
  return { ...service, servesMs: nowMs + (service.startsSlowly ? STARTS_MS : 0), answered: false };
}

/** Returns the result of a check, and the service after it. */
export function check(service: SmallService, nowMs: number): { service: SmallService; event: Event } {
  const serves = nowMs >= service.servesMs;
  const verdict = serves ? { status: "normal", message: "" } as const : { status: "error", message: "" } as const;
  return {
    service: serves && !service.answered ? { ...service, answered: true } : service,
    event: { type: "verdict", monitor: CHECK, verdict },
  };
}

/** Checks what an engine reports about its service. */
export function checkReasons(server: string, { answered, servesMs }: SmallService, reasons: readonly Reason[]): void {
  for (const { kind } of reasons) {
    if (kind === "online" && !answered) throw new Violation(`${GROUP} is called online on ${server} before it answers`);
    if (kind === "recovery" && servesMs !== Infinity) {
      throw new Violation(`${server} recovers ${GROUP}, which was only slow to start`);
    }
  }
}

/** Returns the facts on which the future depends. */
export function keyOf({ startsSlowly, servesMs, answered, checked }: SmallService, nowMs: number): string {
  return `${startsSlowly} ${Math.max(0, servesMs - nowMs)} ${answered} ${checked}`;
}
