/**
 * A server in the explorer: an engine, a disk, and what is up. It is cheap to copy, because the engine is only forked
 * before its next step.
 */
import { Engine } from "../../../core/cluster/engine.ts";
import type { Event } from "../../../core/cluster/events.ts";
import type { DurableState, Write } from "../../../core/cluster/votes/durable.ts";
import type { SlowStop } from "./slow_stop.ts";
import { NEW_SERVICE, type SmallService } from "./small_service.ts";

/**
 * `lost`: the target is not stopped, which takes time to find out. `late`: the target is stopped, and the response
 * comes later.
 */
export type FenceFault = "lost" | "late";

/** One server. Its values are replaced, never mutated, so that a shallow copy is enough. */
export class Server {
  /** Null: its agent does not run. */
  engine: Engine | null = null;
  /** Other copies of this server have the same engine. */
  shared = false;
  /** Null if the disk is empty. */
  disk: DurableState | null = null;
  /** Counts its starts. */
  runId = 0;
  /** True if the group may be up here. */
  active = false;
  /** The epoch under which the group was last started here; null if it was not. */
  raising: number | null = null;
  /** When self-fencing or the dead man's switch will have stopped the group; Infinity if nothing is stopping it. */
  downAtMs = Infinity;
  /** The epoch of the self-fencing command that awaits its result. */
  stopping: number | null = null;
  /** True during the startup cleanup. */
  sweeping = false;
  /** The write that hangs; `true`: the next write that changes something will hang. */
  hanging: Write | true | null = null;
  /** True if no stop can succeed here until the machine is off. */
  stuck = false;
  /** The stop of a service that stays slow until the machine is off; null if it is quick. Each fork has its own. */
  slow: SlowStop | null = null;
  service: SmallService = NEW_SERVICE;
  /** False while the machine is off. */
  powered = true;
  /** Counts the boots of the machine. */
  boots = 1;
  /** True if the group's dead man's switch is armed, which it is unless the group is frozen. */
  guarded = true;
  /** The fault of the next fence command; null if it works. */
  fenceFault: FenceFault | null = null;
  /** The delayed response to the fence command that went wrong; null if there is none. */
  fenced: Extract<Event, { type: "fenced" }> | null = null;
  /** The events queued for a stalled agent, with the latest heartbeat of each server; null if it runs. */
  waiting: readonly Event[] | null = null;

  /** The latest report of this agent run about the local replica. */
  reported = "";

  constructor(readonly name: string) {}

  /** Returns an independent copy. */
  fork(): Server {
    const copy: Server = Object.assign(Object.create(Server.prototype), this);
    if (this.engine) copy.shared = this.shared = true;
    copy.slow = this.slow?.fork() ?? null;
    return copy;
  }

  /** Ends the agent, and drops whatever it was waiting for. */
  end(): void {
    this.engine = null;
    this.shared = false;
    this.waiting = null;
    this.stopping = null;
    this.sweeping = false;
    this.hanging = null;
    this.fenced = null;
    if (this.slow) this.slow.answer = null;
    if (this.service.checked) this.service = { ...this.service, checked: false };
  }

  /** Returns the immediate response to a fence command; null if it comes later. */
  fences(server: string, request: number): Extract<Event, { type: "fenced" }> | null {
    const { fenceFault } = this;
    const answer = { type: "fenced", server, request, stopped: fenceFault !== "lost", message: "" } as const;
    this.fenceFault = null;
    if (fenceFault === null) return answer;
    this.fenced = answer;
    return null;
  }

  /** Returns its engine for a step, forking it first if it is shared. */
  own(): Engine | null {
    if (this.engine && this.shared) this.engine = this.engine.fork();
    this.shared = false;
    return this.engine;
  }
}
