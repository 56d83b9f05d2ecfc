/**
 * Injectable faults of the mock EC2 and of the connection to it, limited by server, action and count.
 *
 * @module
 */
import { Ec2Error, throttled } from "./errors.ts";
import { type FaultSpec, parseFault } from "./fault_spec.ts";

/** An active fault. */
export type ActiveFault = FaultSpec & { id: number };

/** The effects of the active faults on one call. */
export interface FaultEffects {
  latencyMs: number;
  staleMs: number;
  /** The outcome by the first fault that determines one. */
  outcome?: { kind: "error"; error: Ec2Error } | { kind: "hang" | "lost" | "reset" } | { kind: "late"; ms: number };
}

const MAX_FAULTS = 1_000;

/** The faults of one sandbox. */
export class Faults {
  #faults: ActiveFault[] = [];
  #nextId = 1;

  constructor(private readonly servers: readonly string[], private readonly actions: readonly string[]) {}

  /** Returns a fault, or throws a `TypeError`. One with an unknown name would silently affect no call. */
  check(value: unknown): FaultSpec {
    const spec = parseFault(value);
    const { server, action } = spec;
    if (server !== undefined && !this.servers.includes(server)) {
      throw new TypeError(`server is ${JSON.stringify(server)}: it must be one of ${this.servers.join(", ")}`);
    }
    if (action !== undefined && !this.actions.some((known) => matches(action, known))) {
      throw new TypeError(`action is ${JSON.stringify(action)}: it matches no action of the sandbox`);
    }
    return spec;
  }

  /** Checks a fault and activates it. Returns its id, with which it can be removed. */
  add(spec: FaultSpec): number {
    this.check(spec);
    if (this.#faults.length >= MAX_FAULTS) throw new Error(`no more than ${MAX_FAULTS} faults can be active at once`);
    const id = this.#nextId++;
    this.#faults.push({ ...spec, id });
    return id;
  }

  /** Removes a fault. Returns false when it is already over. */
  remove(id: number): boolean {
    const before = this.#faults.length;
    this.#faults = this.#faults.filter((fault) => fault.id !== id);
    return this.#faults.length < before;
  }

  /** Removes all faults. */
  clear(): void {
    this.#faults = [];
  }

  /** Returns the active faults, the oldest first. */
  list(): ActiveFault[] {
    return this.#faults.map((fault) => ({ ...fault }));
  }

  /** Returns true when connections of this server are reset. Counts as one affected call. */
  takeUnreachable(server: string): boolean {
    const fault = this.#faults.find((one) => one.kind === "unreachable" && hits(one, server, ""));
    if (fault) this.#count(fault);
    return fault !== undefined;
  }

  /** Returns the effects on one call, and counts it for each fault involved. */
  take(server: string, action: string): FaultEffects {
    const effects: FaultEffects = { latencyMs: 0, staleMs: 0 };
    for (const fault of [...this.#faults]) {
      if (!hits(fault, server, action)) continue;
      if (fault.kind === "latency") effects.latencyMs += fault.ms;
      else if (fault.kind === "stale") effects.staleMs = Math.max(effects.staleMs, fault.ms);
      else if (effects.outcome) continue;
      else effects.outcome = outcomeOf(fault);
      this.#count(fault);
    }
    return effects;
  }

  #count(fault: ActiveFault): void {
    if (fault.count === undefined) return;
    fault.count--;
    if (fault.count <= 0) this.remove(fault.id);
  }
}

function hits(fault: FaultSpec, server: string, action: string): boolean {
  if (fault.server !== undefined && fault.server !== server) return false;
  if (fault.kind === "unreachable" || fault.action === undefined) return true;
  return matches(fault.action, action);
}

function matches(pattern: string, action: string): boolean {
  return new RegExp(`^${pattern.replace(/[^\w*]/g, "").replaceAll("*", ".*")}$`).test(action);
}

function outcomeOf(fault: Exclude<FaultSpec, { kind: "latency" | "stale" }>): FaultEffects["outcome"] {
  switch (fault.kind) {
    case "throttle":
      return { kind: "error", error: throttled() };
    case "error":
      return {
        kind: "error",
        error: new Ec2Error(fault.code, fault.message ?? "A fault was asked for.", statusOf(fault)),
      };
    case "late":
      return { kind: "late", ms: fault.ms };
    case "unreachable":
      return { kind: "reset" };
    default:
      return { kind: fault.kind };
  }
}

function statusOf(fault: { code: string; status?: number }): number {
  if (fault.status !== undefined) return fault.status;
  if (fault.code === "UnauthorizedOperation") return 403;
  if (fault.code === "AuthFailure") return 401;
  if (fault.code === "InternalError" || fault.code === "InternalFailure") return 500;
  return /^(RequestLimitExceeded|Unavailable|ServiceUnavailable)$/.test(fault.code) ? 503 : 400;
}
