/**
 * Drills: rehearsed failovers. The agent that an operator asks decides whether the cluster is well enough, tells all
 * servers that are heard, and lets the right one do its part. So the journals and histories of all of them say that it
 * was a drill, also if one of them can't be asked afterwards.
 *
 * @module
 */
import * as z from "zod/mini";
import type { DrillHow, DrillResult } from "../../cluster/reasons/drill.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { longestOutage } from "../../config/longest_outage.ts";
import type { PassedRequest } from "../../operations/operation.ts";
import { type DrillHindrance, type DrillPlan, hindranceText, planDrill } from "./refusals.ts";
import type { Seen } from "../../problems/seen.ts";
import { type AnyQuestion, type Ask, Declined, done, type Handler, handler } from "../../agent/channel/question.ts";
import type { FenceAnswer } from "../../agent/power/fence_runner.ts";
import { clockMs, name, words } from "../../agent/schemas.ts";
import type { Isolation } from "../../agent/interconnect/isolation.ts";

/** A drill that an operator asks for. */
export interface DrillRequest {
  group: string;
  how: DrillHow;
  by: string;
  /** True if the operator accepts that the machine of the carrier ends. */
  consentPower: boolean;
  /** An isolation ends when clients are without the group for so long, in milliseconds. Left out: it does not. */
  maxMs?: number;
  /** True: nothing is done. */
  dryRun: boolean;
}

/** A drill that has begun, or could. */
export interface DrillBegun {
  carrier: string;
  /** The server that the group moves to, or that comes first after the carrier. */
  to: string;
  /** The length of the isolation, in milliseconds; null if there is none. */
  isolationMs: number | null;
  /** True if `maxMs` ends the isolation before another server has certainly taken the group. */
  shortened: boolean;
}

/** The part of one server in a drill. */
type Part = z.output<typeof drillQuestion.asked>;

/** "A drill begins." */
const drillQuestion = {
  name: "drill",
  asked: z.object({
    group: name,
    how: z.enum(["move", "agent", "isolation", "power"]),
    by: words,
    carrier: name,
    /** The server that has to do something. The others only record the drill. */
    actor: name,
    isolationMs: clockMs,
  }),
  answered: done,
} satisfies AnyQuestion;

/**
 * The times that other servers have to write the drill down, and to answer that they do their part. In milliseconds.
 */
const NOTE_MS = 1_000;
const ACT_MS = 3_000;
/** The answer is on its way before the server falls silent. In milliseconds. */
const SOON_MS = 250;

/** The surroundings of the drills of one agent. */
export interface DrillPorts {
  server: string;
  config(): Pick<
    ClusterConfig,
    "timing" | "witness" | "servers" | "groups" | "quorum" | "fence" | "watchdog" | "monitors"
  >;
  noPower: boolean;
  /** Returns the time on a clock that never goes back, in milliseconds. */
  nowMs(): number;
  /** Resolves after so many milliseconds; with false if the agent stops before. */
  after(ms: number): Promise<boolean>;
  /** Returns what this server sees of the cluster. */
  seen(): Seen;
  /** Hands a request to the engine. Returns why it is refused. */
  request(request: PassedRequest): Why | undefined;
  ask: Ask;
  record(reasons: readonly Reason[]): void;
  isolation: Pick<Isolation, "begin">;
  /** Stops another server with the fence. */
  stop(server: string): Promise<FenceAnswer>;
  /** Ends this process at once, as `kill -9` does. */
  kill(): void;
  /** Runs work that nobody waits for. */
  spawn(work: Promise<void>): void;
}

/** The drills of one agent. */
export class Drills {
  /** Answers other servers. */
  readonly handlers: readonly Handler[] = [
    handler(drillQuestion, (part) => {
      const hindrance = this.#hindrance(part.group);
      if (hindrance !== undefined) throw new Error(hindranceText(hindrance));
      // Nobody can end an isolation from elsewhere, so it lasts no longer than this server would ask for itself.
      this.#doPart({ ...part, isolationMs: Math.min(part.isolationMs, this.#failoverMs(part.group)) });
      return null;
    }),
  ];
  /** The latest drill that this server knows of, and until when it may take a server. */
  #latest: { group: string; by: string; untilMs: number } | undefined;

  constructor(private readonly ports: DrillPorts) {}

  /**
   * Begins a drill. Returns why it can't begin, if that is so. Rejects with a sentence if another server refuses it, or
   * if the one that has to do something does not answer.
   */
  async begin(request: DrillRequest): Promise<DrillBegun | { hindrance: DrillHindrance }> {
    const { group, how, by, maxMs = Infinity } = request;
    const plan = this.#hindrance(group) ?? this.#planOf(request);
    if ("kind" in plan) return { hindrance: plan };
    const { carrier, reserve } = plan;
    const to = reserve[0]!;
    // A carrier serves until its lease ends.
    const limitMs = this.ports.config().timing.leaseMs + maxMs;
    const neededMs = this.#failoverMs(group);
    const isolationMs = Math.min(limitMs, neededMs);
    const begun = how === "isolation"
      ? { carrier, to, isolationMs, shortened: limitMs < neededMs }
      : { carrier, to, isolationMs: null, shortened: false };
    if (request.dryRun) return begun;
    const part: Part = {
      group,
      how,
      by,
      carrier,
      isolationMs,
      actor: actorOf(how, { server: this.ports.server, carrier, to }),
    };
    if (how === "move") {
      this.#recordPart(part);
      const why = this.ports.request({ op: "move", group, to, by });
      if (why === undefined) return begun;
      this.#latest = undefined;
      return { hindrance: { kind: "request", why } };
    }
    // From now on this server refuses the drill that somebody begins elsewhere at the same time.
    this.#remember(part);
    try {
      await this.#tellAll(part);
      this.#doPart(part);
    } catch (thrown) {
      // One that does not answer may do its part all the same.
      if (thrown instanceof Declined) this.#latest = undefined;
      throw thrown;
    }
    return begun;
  }

  /** Writes down what a drill has shown. The command that asked for the drill has measured it. */
  end(result: DrillResult): void {
    this.ports.record([info({ kind: "drill-ended", ...result })]);
  }

  /** Tells the other servers of the drill, and last the one that has to do something. */
  async #tellAll(part: Part): Promise<void> {
    const { server, seen } = this.ports;
    // Those that only write it down come first, because one of them may be all that is left to tell it.
    const heard = seen().view.servers.filter(({ name, status }) => name !== server && status === "online");
    const others = heard.map(({ name }) => name).filter((name) => name !== part.actor);
    await Promise.all(others.map((name) =>
      this.#sendPart(name, part, NOTE_MS).catch((thrown) => {
        // One that is silent does not know the drill, and takes no part in another one.
        if (thrown instanceof Declined) throw thrown;
      })
    ));
    if (part.actor !== server) await this.#sendPart(part.actor, part, ACT_MS);
  }

  /** Returns why this server takes part in no drill of `group` now. */
  #hindrance(group: string): DrillHindrance | undefined {
    const groups = this.ports.config().groups.map(({ name }) => name);
    if (!groups.includes(group)) return { kind: "no-group", group, groups };
    if (this.#latest === undefined) return undefined;
    const { untilMs, ...latest } = this.#latest;
    const leftMs = untilMs - this.ports.nowMs();
    return leftMs > 0 ? { kind: "other-drill", ...latest, leftMs } : undefined;
  }

  #planOf({ group, how, consentPower }: DrillRequest): DrillPlan | DrillHindrance {
    const { fence, watchdog } = this.ports.config();
    if (how === "power" && fence === undefined) return { kind: "no-fence" };
    if (how === "power" && this.ports.noPower) return { kind: "no-power" };
    const seen = this.ports.seen();
    const plan = planDrill(seen, group, how);
    if ("kind" in plan) return plan;
    const actor = actorOf(how, { server: this.ports.server, carrier: plan.carrier, to: plan.reserve[0]! });
    if (how === "power" && seen.view.servers.some(({ name, noPower }) => name === actor && noPower)) {
      return { kind: "actor-no-power", actor, carrier: plan.carrier };
    }
    if (how === "move" || consentPower) return plan;
    if (fence !== undefined) return { kind: "power", carrier: plan.carrier, by: "fence" };
    // The watchdog of an isolated agent is fed until its groups are down.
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

  async #sendPart(server: string, part: Part, withinMs: number): Promise<void> {
    try {
      await this.ports.ask(server, drillQuestion, part, AbortSignal.timeout(withinMs));
    } catch (thrown) {
      if (thrown instanceof Declined) throw thrown;
      throw new Error(`${server} did not confirm the request: ${(thrown as Error).message}`, { cause: thrown });
    }
  }

  /** Writes the drill down, and does the part of this server in it. */
  #doPart(part: Part): void {
    const { server, seen, spawn } = this.ports;
    const { how, group, actor, carrier } = part;
    if (actor !== server) return this.#recordPart(part);
    // An agent of an earlier release checks only its own --no-power before it asks.
    if (how === "power" && this.ports.noPower) {
      throw new Error(hindranceText({ kind: "actor-no-power", actor, carrier }));
    }
    if (how !== "power" && seen().view.groups.find(({ name }) => name === group)?.status !== "online") {
      throw new Error(`${group} is no longer online on ${server}`);
    }
    this.#recordPart(part);
    spawn(this.#act(part));
  }

  #remember({ group, by }: Part): void {
    this.#latest = { group, by, untilMs: this.ports.nowMs() + SOON_MS + this.#failoverMs(group) };
  }

  #recordPart(part: Part): void {
    this.#remember(part);
    const { group, by, how, carrier, isolationMs } = part;
    const forMs = how === "isolation" ? isolationMs : null;
    this.ports.record([info({ kind: "drill", group, by, how, carrier, forMs })]);
  }

  async #act({ how, carrier, isolationMs }: Part): Promise<void> {
    const { server, after, isolation, record, stop, kill } = this.ports;
    if (!await after(SOON_MS)) return;
    if (how === "agent") return kill();
    if (how === "power") {
      const { stopped, code, message } = await stop(carrier);
      const failure = code === undefined ? { message } : { code, message };
      return record([
        stopped
          ? info({ kind: "fence-confirmed", peer: carrier, message })
          : warning({ kind: "fence-unconfirmed", peer: carrier, failure }),
      ]);
    }
    isolation.begin(isolationMs);
    if (await after(isolationMs)) record([info({ kind: "isolation-ended", me: server })]);
  }
}

/** Returns the server that has to do something: the carrier itself, or the one that has it stopped. */
function actorOf(how: DrillHow, { server, carrier, to }: Record<"server" | "carrier" | "to", string>): string {
  return how === "move" ? server : how === "power" ? to : carrier;
}
