/**
 * The agent's side of drills (rehearsed failovers). The agent that receives the request checks that the cluster is
 * healthy enough, announces the drill to all reachable servers, and has one of them, the *actor*, inject the fault.
 * Every server's history therefore marks the outage as a drill, even if one of them is unreachable afterwards.
 *
 * @module
 */
import * as z from "zod/mini";
import type { DrillMethod, DrillResult } from "../../cluster/reasons/drill.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { longestOutage } from "../../config/longest_outage.ts";
import type { ForwardableRequest } from "../../operations/operation.ts";
import { type DrillPlan, type DrillRefusal, drillRefusalText, planDrill } from "./refusals.ts";
import type { ObservedState } from "../../problems/observed_state.ts";
import { type AnyRpc, type Ask, Declined, done, type Handler, handler } from "../../agent/channel/rpc.ts";
import type { FenceAnswer } from "../../agent/power/fence_runner.ts";
import { clockMs, name, operatorText } from "../../agent/schemas.ts";
import type { Isolation } from "../../agent/interconnect/isolation.ts";

/** An operator's request for a drill. */
export interface DrillRequest {
  group: string;
  how: DrillMethod;
  by: string;
  /** True if the operator accepts that the active server may be powered off or reset. */
  consentPower: boolean;
  /** Ends an isolation once the outage has lasted this long. Default: no limit. */
  maxMs?: number;
  /** Only checks whether the drill could begin. */
  dryRun: boolean;
}

/** A drill that has begun, or could begin. `carrier` is the group's active server. */
export interface DrillBegun {
  carrier: string;
  /** The standby that is expected to take over. */
  to: string;
  /** The length of the isolation, in milliseconds; null if there is none. */
  isolationMs: number | null;
  /** True if `maxMs` ends the isolation before another server has certainly taken the group. */
  shortened: boolean;
}

/** The announcement of a drill, which each server receives. */
type Announcement = z.output<typeof drillRpc.asked>;

/** The RPC that announces a drill. `carrier` is the group's active server. */
const drillRpc = {
  name: "drill",
  asked: z.object({
    group: name,
    how: z.enum(["move", "agent", "isolation", "power"]),
    by: operatorText,
    carrier: name,
    /** The server that injects the fault. The others only record the drill. */
    actor: name,
    isolationMs: clockMs,
  }),
  answered: done,
} satisfies AnyRpc;

/** The RPC timeouts for the servers that only record the drill, and for the actor. */
const ANNOUNCE_TIMEOUT_MS = 1_000;
const ACTOR_TIMEOUT_MS = 3_000;
/** The actor waits this long, so that its response is sent before it becomes unreachable. */
const ACT_DELAY_MS = 250;

/** The parts of the agent that the drills use. */
export interface DrillPorts {
  server: string;
  config(): Pick<
    ClusterConfig,
    "timing" | "witness" | "servers" | "groups" | "quorum" | "fence" | "watchdog" | "monitors"
  >;
  noPower: boolean;
  /** Returns the time on a monotonic clock. */
  nowMs(): number;
  /** Resolves after `ms`; with false if the agent stops first. */
  after(ms: number): Promise<boolean>;
  /** Returns this server's view of the cluster. */
  seen(): ObservedState;
  /** Passes a request to the engine. Returns the reason if it is refused. */
  request(request: ForwardableRequest): Why | undefined;
  ask: Ask;
  record(reasons: readonly Reason[]): void;
  isolation: Pick<Isolation, "begin">;
  /** Powers off another server by fencing. */
  stop(server: string): Promise<FenceAnswer>;
  /** Kills this process, like `kill -9`. */
  kill(): void;
  /** Runs work in the background. */
  spawn(work: Promise<void>): void;
}

/** The drills of one agent. */
export class Drills {
  /** Handles other servers' announcements. */
  readonly handlers: readonly Handler[] = [
    handler(drillRpc, (announcement) => {
      const refusal = this.#refusal(announcement.group);
      if (refusal !== undefined) throw new Error(drillRefusalText(refusal));
      // No other server can end an isolation, so cap it at the length that this server would choose itself.
      this.#participate({
        ...announcement,
        isolationMs: Math.min(announcement.isolationMs, this.#failoverMs(announcement.group)),
      });
      return null;
    }),
  ];
  /** The latest drill that this server knows of, and until when it may take a server down. */
  #latest: { group: string; by: string; untilMs: number } | undefined;

  constructor(private readonly ports: DrillPorts) {}

  /**
   * Begins a drill, or returns why it can't begin. Rejects if another server refuses it, or if the actor does not
   * respond.
   */
  async begin(request: DrillRequest): Promise<DrillBegun | { hindrance: DrillRefusal }> {
    const { group, how, by, maxMs = Infinity } = request;
    const plan = this.#refusal(group) ?? this.#planOf(request);
    if ("kind" in plan) return { hindrance: plan };
    const { carrier: activeServer, standbys } = plan;
    const to = standbys[0]!;
    // The active server keeps serving until its lease expires.
    const limitMs = this.ports.config().timing.leaseMs + maxMs;
    const neededMs = this.#failoverMs(group);
    const isolationMs = Math.min(limitMs, neededMs);
    const begun = how === "isolation"
      ? { carrier: activeServer, to, isolationMs, shortened: limitMs < neededMs }
      : { carrier: activeServer, to, isolationMs: null, shortened: false };
    if (request.dryRun) return begun;
    const announcement: Announcement = {
      group,
      how,
      by,
      carrier: activeServer,
      isolationMs,
      actor: actorOf(how, { server: this.ports.server, carrier: activeServer, to }),
    };
    if (how === "move") {
      this.#record(announcement);
      const why = this.ports.request({ op: "move", group, to, by });
      if (why === undefined) return begun;
      this.#latest = undefined;
      return { hindrance: { kind: "request", why } };
    }
    // From now on this server refuses a drill that is started concurrently on another server.
    this.#remember(announcement);
    try {
      await this.#announceToAll(announcement);
      this.#participate(announcement);
    } catch (thrown) {
      // An actor that does not respond may still inject the fault.
      if (thrown instanceof Declined) this.#latest = undefined;
      throw thrown;
    }
    return begun;
  }

  /** Records the result of a drill, as measured by the command that requested it. */
  end(result: DrillResult): void {
    this.ports.record([info({ kind: "drill-ended", ...result })]);
  }

  /** Announces the drill to the other servers, the actor last. */
  async #announceToAll(announcement: Announcement): Promise<void> {
    const { server, seen } = this.ports;
    // The servers that only record it come first, because one of them may be the only one left to report it.
    const reachable = seen().view.servers.filter(({ name, status }) => name !== server && status === "online");
    const others = reachable.map(({ name }) => name).filter((name) => name !== announcement.actor);
    await Promise.all(others.map((name) =>
      this.#announceTo(name, announcement, ANNOUNCE_TIMEOUT_MS).catch((thrown) => {
        // A server that does not respond misses the drill, and takes no part in another one.
        if (thrown instanceof Declined) throw thrown;
      })
    ));
    if (announcement.actor !== server) await this.#announceTo(announcement.actor, announcement, ACTOR_TIMEOUT_MS);
  }

  /** Returns why this server refuses a drill of `group` now. */
  #refusal(group: string): DrillRefusal | undefined {
    const groups = this.ports.config().groups.map(({ name }) => name);
    if (!groups.includes(group)) return { kind: "no-group", group, groups };
    if (this.#latest === undefined) return undefined;
    const { untilMs, ...latest } = this.#latest;
    const leftMs = untilMs - this.ports.nowMs();
    return leftMs > 0 ? { kind: "other-drill", ...latest, leftMs } : undefined;
  }

  #planOf({ group, how, consentPower }: DrillRequest): DrillPlan | DrillRefusal {
    const { fence, watchdog } = this.ports.config();
    if (how === "power" && fence === undefined) return { kind: "no-fence" };
    if (how === "power" && this.ports.noPower) return { kind: "no-power" };
    const seen = this.ports.seen();
    const plan = planDrill(seen, group, how);
    if ("kind" in plan) return plan;
    const actor = actorOf(how, { server: this.ports.server, carrier: plan.carrier, to: plan.standbys[0]! });
    if (how === "power" && seen.view.servers.some(({ name, noPower }) => name === actor && noPower)) {
      return { kind: "actor-no-power", actor, carrier: plan.carrier };
    }
    if (how === "move" || consentPower) return plan;
    if (fence !== undefined) return { kind: "power", carrier: plan.carrier, by: "fence" };
    // An isolated agent keeps feeding its watchdog until its groups are stopped.
    return watchdog === undefined || how === "isolation"
      ? plan
      : { kind: "power", carrier: plan.carrier, by: "watchdog" };
  }

  /** Returns how long an isolation lasts, in milliseconds: until another server has certainly won the votes. */
  #failoverMs(group: string): number {
    const config = this.ports.config();
    const { silenceMs, fenceMs, votesMs } = longestOutage(config, config.groups.find(({ name }) => name === group)!);
    return silenceMs + fenceMs + 2 * votesMs;
  }

  async #announceTo(server: string, announcement: Announcement, withinMs: number): Promise<void> {
    try {
      await this.ports.ask(server, drillRpc, announcement, AbortSignal.timeout(withinMs));
    } catch (thrown) {
      if (thrown instanceof Declined) throw thrown;
      throw new Error(`${server} did not confirm the request: ${(thrown as Error).message}`, { cause: thrown });
    }
  }

  /** Records the drill, and injects the fault if this server is the actor. */
  #participate(announcement: Announcement): void {
    const { server, seen, spawn } = this.ports;
    const { how, group, actor, carrier: activeServer } = announcement;
    if (actor !== server) return this.#record(announcement);
    // An agent of an earlier release checks only its own --no-power before it sends the request.
    if (how === "power" && this.ports.noPower) {
      throw new Error(drillRefusalText({ kind: "actor-no-power", actor, carrier: activeServer }));
    }
    if (how !== "power" && seen().view.groups.find(({ name }) => name === group)?.status !== "online") {
      throw new Error(`${group} is no longer online on ${server}`);
    }
    this.#record(announcement);
    spawn(this.#injectFault(announcement));
  }

  #remember({ group, by }: Announcement): void {
    this.#latest = { group, by, untilMs: this.ports.nowMs() + ACT_DELAY_MS + this.#failoverMs(group) };
  }

  #record(announcement: Announcement): void {
    this.#remember(announcement);
    const { group, by, how, carrier: activeServer, isolationMs } = announcement;
    const forMs = how === "isolation" ? isolationMs : null;
    this.ports.record([info({ kind: "drill", group, by, how, carrier: activeServer, forMs })]);
  }

  async #injectFault({ how, carrier: activeServer, isolationMs }: Announcement): Promise<void> {
    const { server, after, isolation, record, stop, kill } = this.ports;
    if (!await after(ACT_DELAY_MS)) return;
    if (how === "agent") return kill();
    if (how === "power") {
      const { stopped, code, message } = await stop(activeServer);
      const failure = code === undefined ? { message } : { code, message };
      return record([
        stopped
          ? info({ kind: "fence-confirmed", peer: activeServer, message })
          : warning({ kind: "fence-unconfirmed", peer: activeServer, failure }),
      ]);
    }
    isolation.begin(isolationMs);
    if (await after(isolationMs)) record([info({ kind: "isolation-ended", me: server })]);
  }
}

/**
 * Returns the server that injects the fault: this one for a move, the standby for fencing, otherwise the active server.
 */
function actorOf(
  how: DrillMethod,
  { server, carrier: activeServer, to }: Record<"server" | "carrier" | "to", string>,
): string {
  return how === "move" ? server : how === "power" ? to : activeServer;
}
