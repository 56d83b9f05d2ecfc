/**
 * The specification of a fault, and its validation with a message for each problem.
 *
 * @module
 */

/**
 * The kinds of faults:
 *
 * - `latency`: the call takes effect on arrival, and its answer comes `ms` later.
 * - `throttle`: RequestLimitExceeded. `error`: the error with `code`.
 * - `hang`: the call has no effect and no answer; the connection stays open until the client closes it.
 * - `stale`: reads see the region as it was `ms` ago.
 * - `lost`: the call takes effect, and then the connection is closed without an answer.
 * - `late`: the call takes effect `ms` after its arrival, whether or not the client still waits; it gets no answer.
 * - `unreachable`: connections are reset at once. It can't be limited to an action, because none has been sent yet.
 */
export type FaultKind =
  | { kind: "latency"; ms: number }
  | { kind: "throttle" }
  | { kind: "error"; code: string; message?: string; status?: number }
  | { kind: "hang" }
  | { kind: "stale"; ms: number }
  | { kind: "lost" }
  | { kind: "late"; ms: number }
  | { kind: "unreachable" };

/** The scope of a fault. */
export interface FaultScope {
  /** The affected server. Absent: all. */
  server?: string;
  /** The affected action, with `*` for any text. Absent: all. */
  action?: string;
  /** The number of affected calls. Absent: until the fault is removed. */
  count?: number;
}

/** A requested fault. */
export type FaultSpec = FaultKind & FaultScope;

const KINDS: Record<FaultKind["kind"], { needs: string[]; may: string[] }> = {
  latency: { needs: ["ms"], may: [] },
  throttle: { needs: [], may: [] },
  error: { needs: ["code"], may: ["message", "status"] },
  hang: { needs: [], may: [] },
  stale: { needs: ["ms"], may: [] },
  lost: { needs: [], may: [] },
  late: { needs: ["ms"], may: [] },
  unreachable: { needs: [], may: [] },
};
const SCOPE: (keyof FaultScope)[] = ["server", "action", "count"];
const NUMBERS: Record<string, { min: number; max: number }> = {
  ms: { min: 0, max: 600_000 },
  count: { min: 1, max: 1_000_000 },
  status: { min: 400, max: 599 },
};

/** Checks a fault. Throws a `TypeError` that says what is wrong and what would be right. */
export function parseFault(value: unknown): FaultSpec {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new TypeError(`a fault is an object such as {"kind": "throttle", "count": 2}, not ${JSON.stringify(value)}`);
  }
  const fault = value as Record<string, unknown>;
  const kind = fault.kind;
  if (typeof kind !== "string" || !Object.hasOwn(KINDS, kind)) {
    throw new TypeError(`kind is ${JSON.stringify(kind)}: it must be one of ${Object.keys(KINDS).join(", ")}`);
  }
  const shape = KINDS[kind as FaultKind["kind"]];
  for (const key of shape.needs) {
    if (fault[key] === undefined) throw new TypeError(`a fault of kind ${kind} needs ${key}`);
  }
  const known = ["kind", ...shape.needs, ...shape.may, ...SCOPE];
  for (const [key, one] of Object.entries(fault)) {
    if (!known.includes(key)) {
      throw new TypeError(`a fault of kind ${kind} has no ${key}; its keys are ${known.slice(1).join(", ")}`);
    }
    const range = NUMBERS[key];
    if (range && !(typeof one === "number" && Number.isInteger(one) && one >= range.min && one <= range.max)) {
      throw new TypeError(
        `${key} is ${JSON.stringify(one)}: it must be a whole number from ${range.min} to ${range.max}`,
      );
    }
    if (!range && (typeof one !== "string" || one === "")) {
      throw new TypeError(`${key} is ${JSON.stringify(one)}: it must be a text that is not empty`);
    }
  }
  return { ...fault } as unknown as FaultSpec;
}
