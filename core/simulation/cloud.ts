/**
 * Simulates the cloud's route tables, which determine the server that clients really reach. An address is activated by
 * a request that points its route to the server. Requests can be refused, lost or unanswered, or take effect late.
 * Monitors poll the routes.
 *
 * @module
 */
import type { MonitorSpec } from "../cluster/spec.ts";
import type { Random } from "./random.ts";
import { ExternalService } from "./network.ts";
import type { Server, WorldView } from "./world_view.ts";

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

/** The interval between a monitor's checks. */
const POLL_INTERVAL_MS = 1_000;
/** The error code for a route that was changed. */
const ROUTE_CHANGED = 8;

/** The simulated routes of all addresses. */
export class Cloud extends ExternalService {
  conditions: CloudConditions = { ...HEALTHY_CLOUD };
  /** Address resource -> the server that its route points to. */
  readonly #routes = new Map<string, string>();
  /** The number of route changes that have yet to take effect. */
  pending = 0;
  readonly #randoms = new Map<string, Random>();

  constructor(private readonly world: WorldView) {
    super();
  }

  /** Returns the server to which the route of an address points; undefined before the first change. */
  route(resource: string): string | undefined {
    return this.#routes.get(resource);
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
    const takeEffect = () => {
      this.pending -= 1;
      this.#routes.set(resource, machine.name);
      world.note(machine, `The route of ${resource} points to ${machine.name}.`);
    };
    const giveUp = () => world.after(deadlineMs, () => done("the request timed out"));
    if (!this.reachedBy(machine.name)) return giveUp();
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

  #random(server: string): Random {
    let random = this.#randoms.get(server);
    if (!random) this.#randoms.set(server, random = this.world.streams(`cloud ${server}`));
    return random;
  }
}
