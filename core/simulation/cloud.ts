/**
 * Simulates the cloud's route tables, which determine the server that clients really reach. An address is activated by
 * a request that points its route to the server. Requests can be refused, lost or unanswered, or take effect late.
 * The API can also fail for a server for any length of time. Monitors poll the routes.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import type { Random } from "./random.ts";
import { ExternalService } from "./network.ts";
import type { Server, WorldView } from "./world_view.ts";
import { rejectUnknown, sealedOptions } from "./options.ts";

/** The latency and fault rates of cloud requests. The faults are mutually exclusive, and apply in this order. */
export interface CloudConditions {
  latencyMs: [number, number];
  /** Share of requests that are refused at once. */
  throttled: number;
  /** Share of requests whose answer is lost after the route was changed. */
  replyLost: number;
  /** Share of requests that take effect only after the server has given up, and how long after that. */
  late: number;
  lateMs: [number, number];
  /** The time after which a server gives up on a request. */
  deadlineMs: number;
}

/** A healthy cloud. */
export const HEALTHY_CLOUD: CloudConditions = {
  latencyMs: [20, 200],
  throttled: 0,
  replyLost: 0,
  late: 0,
  lateMs: [0, 0],
  deadlineMs: 1_000,
};

function checkedConditions(conditions: CloudConditions): CloudConditions {
  return sealedOptions("the conditions of the cloud", conditions, HEALTHY_CLOUD);
}

/**
 * The lasting faults of the API.
 *
 * - `down`: no call gets an answer.
 * - `reads`: only changes do.
 * - `changes`: only reads do.
 * - `unprobed`: reads and probes do, as for Route 53, which has no dry run.
 * - `late`: the same, but the changes take effect after the server has given up.
 * - `unheard`: no call gets an answer, but the changes take effect.
 * - `refused`: changes and probes get a definite refusal.
 */
export const API_FAULTS = ["down", "reads", "changes", "unprobed", "late", "unheard", "refused"] as const;

/** How the API treats one server. */
export interface ApiFault {
  kind: typeof API_FAULTS[number];
  /** True if calls time out. Otherwise they fail at once. */
  isSilent: boolean;
  /** The range of the delay of a late change. */
  lateMs: readonly [number, number];
}

/** Returns whether a word is one of {@linkcode API_FAULTS}. */
export function isApiFault(word: string): word is ApiFault["kind"] {
  return API_FAULTS.some((kind) => kind === word);
}

/** The problem of a call that AWS has refused. Any other problem means that it has not answered. */
export const REFUSAL = "the request was turned down";
const TIMEOUT = "the request timed out";

/** Receives the changes of routes. */
export interface CloudObserver {
  sent(machine: Server, resource: string): void;
  /** `sender` is undefined for an outsider's change. */
  changed(resource: string, sender: { server: string; sentMs: number } | undefined): void;
}

/** The interval between a monitor's checks. */
const POLL_INTERVAL_MS = 1_000;
/** The error code for a route that was changed. */
const ROUTE_CHANGED = 8;

/** The simulated routes of all addresses. */
export class Cloud extends ExternalService {
  #conditions = checkedConditions(HEALTHY_CLOUD);
  /** Address resource -> the server that its route points to. */
  readonly #routes = new Map<string, string>();
  /** The number of route changes that have yet to take effect. */
  pending = 0;
  /** The addresses that a stop gives up, as it does an Elastic IP. */
  readonly released = new Set<string>();
  /** The timeout of one attempt to start a cloud address. */
  startTimeoutMs = 60_000;
  /** True once a change has been refused. */
  hasRefused = false;
  observer: CloudObserver | undefined;
  readonly #faults = new Map<string, ApiFault>();
  readonly #randoms = new Map<string, Random>();

  constructor(private readonly world: WorldView) {
    super();
  }

  get conditions(): CloudConditions {
    return this.#conditions;
  }

  set conditions(conditions: CloudConditions) {
    this.#conditions = checkedConditions(conditions);
  }

  /** Returns the server to which the route of an address points; undefined before the first change. */
  route(resource: string): string | undefined {
    return this.#routes.get(resource);
  }

  /** Sets how the API treats a server from now on; undefined: it works. */
  setFault(server: string, fault: ApiFault | undefined): void {
    if (!fault) return void this.#faults.delete(server);
    rejectUnknown("the faults of the API", [fault.kind], API_FAULTS);
    this.#faults.set(server, sealedOptions("a fault of the API", fault, { kind: true, isSilent: true, lateMs: true }));
  }

  fault(server: string): ApiFault | undefined {
    return this.#faults.get(server);
  }

  /** Returns whether the reads of a server get an answer. */
  reads(server: string): boolean {
    const kind = this.fault(server)?.kind;
    return this.reachedBy(server) && kind !== "down" && kind !== "reads" && kind !== "unheard";
  }

  passesProbes(server: string): boolean {
    const kind = this.fault(server)?.kind;
    return this.reads(server) && kind !== "changes" && kind !== "refused";
  }

  /** Reads whether the route points to `machine`. `done` receives undefined if there is no answer. */
  read({ name }: Server, resource: string, done: (leadsHere: boolean | undefined) => void): void {
    if (!this.reads(name)) return this.#fail(name, () => done(undefined));
    const halfMs = this.#latencyMs(name) / 2;
    this.world.after(halfMs, () => {
      const leadsHere = this.route(resource) === name;
      this.world.after(halfMs, () => done(leadsHere));
    });
  }

  /** Makes a dry run. `done` receives undefined for success. */
  probe({ name }: Server, timeoutMs: number, done: (problem?: string) => void): void {
    if (this.passesProbes(name)) this.world.after(this.#latencyMs(name), () => done());
    else this.#fail(name, done, timeoutMs);
  }

  /** Removes the route if it points to `machine` and the API works there. Returns whether it has. */
  release({ name }: Server, resource: string): boolean {
    if (this.fault(name) || !this.reachedBy(name) || this.route(resource) !== name) return false;
    this.#routes.delete(resource);
    this.observer?.changed(resource, { server: name, sentMs: this.world.nowMs });
    return true;
  }

  /** Simulates an outsider who changes a route. */
  reroute(resource: string, to: string): void {
    this.#routes.set(resource, to);
    this.observer?.changed(resource, undefined);
  }

  /**
   * Sends the request that points the route to `machine`. The caller has checked the lease, and from now on the request
   * can't be cancelled. `done` receives the result as the server sees it: undefined for success.
   */
  setRoute(machine: Server, resource: string, done: (problem?: string) => void): void {
    const { world, conditions } = this;
    const random = this.#random(machine.name);
    const faultRoll = random.next();
    const latencyMs = random.between(...conditions.latencyMs);
    const lateMs = random.between(...conditions.lateMs);
    const { throttled, replyLost, late, deadlineMs } = conditions;
    const sender = { server: machine.name, sentMs: world.nowMs };
    const takeEffect = () => {
      this.pending -= 1;
      this.#routes.set(resource, machine.name);
      world.note(machine, `The route of ${resource} points to ${machine.name}.`);
      this.observer?.changed(resource, sender);
    };
    const giveUp = () => world.after(deadlineMs, () => done(TIMEOUT));
    this.observer?.sent(machine, resource);
    if (!this.reachedBy(machine.name)) return giveUp();
    const fault = this.fault(machine.name);
    if (fault && fault.kind !== "reads") {
      if (fault.kind === "refused") this.hasRefused = true;
      if (fault.kind === "late" || fault.kind === "unheard") {
        this.pending += 1;
        world.after(fault.kind === "late" ? deadlineMs + random.between(...fault.lateMs) : latencyMs / 2, takeEffect);
      }
      return this.#fail(machine.name, done);
    }
    if (faultRoll < throttled) return world.after(latencyMs, () => done("the request rate is limited"));
    this.pending += 1;
    if (faultRoll < throttled + replyLost) {
      world.after(latencyMs / 2, takeEffect);
      return giveUp();
    }
    if (faultRoll < throttled + replyLost + late) {
      world.after(deadlineMs + lateMs, takeEffect);
      return giveUp();
    }
    world.after(latencyMs / 2, () => {
      takeEffect();
      world.after(latencyMs / 2, () => done());
    });
  }

  /** Polls the route for a monitor of `machine`, as long as the monitor runs. */
  watch(machine: Server, monitor: MonitorSpec): void {
    const { target } = monitor.recovery;
    // A monitor with a grace period checks the service instead (`services.ts`).
    if (target.kind !== "resource" || monitor.graceMs !== undefined) return;
    const { resource } = target;
    const { runId } = machine;
    const random = this.#random(machine.name);
    const running = () => machine.runId === runId && machine.monitors.has(monitor.name);
    const poll = () => {
      if (!running()) return;
      const tookMs = random.between(...this.conditions.latencyMs);
      const refused = random.chance(this.conditions.throttled) || !this.reachedBy(machine.name);
      this.world.after(POLL_INTERVAL_MS, poll);
      this.world.after(tookMs, () => {
        if (!running()) return;
        const verdict = refused
          ? { status: "unknown" as const, message: "the cloud did not answer" }
          : this.#routes.get(resource) === machine.name
          ? { status: "normal" as const, message: "the route points here" }
          : { status: "error" as const, code: ROUTE_CHANGED, message: `the route of ${resource} points elsewhere` };
        machine.deliver({ type: "verdict", monitor: monitor.name, verdict });
      });
    };
    this.world.after(random.between(0, POLL_INTERVAL_MS), poll);
  }

  #fail(server: string, done: (problem: string) => void, timeoutMs = Infinity): void {
    const { kind, isSilent = true } = this.fault(server) ?? {};
    if (kind === "refused") return this.world.after(this.#latencyMs(server), () => done(REFUSAL));
    const ms = isSilent ? Math.min(timeoutMs, this.conditions.deadlineMs) : this.#latencyMs(server);
    this.world.after(ms, () => done(TIMEOUT));
  }

  #latencyMs(server: string): number {
    return this.#random(server).between(...this.conditions.latencyMs);
  }

  #random(server: string): Random {
    let random = this.#randoms.get(server);
    if (!random) this.#randoms.set(server, random = this.world.streams(`cloud ${server}`));
    return random;
  }
}
