/**
 * A server of a small world: an engine, a disk, and what is up. Cheap to copy: an engine is forked when it is stepped
 * next.
 */
import { Engine } from "../../core/cluster/engine.ts";
import type { Event } from "../../core/cluster/events.ts";
import type { DurableState, Write } from "../../core/cluster/votes/durable.ts";
import type { SlowStop } from "./slow_stop.ts";
import { NEW_SERVICE, type SmallService } from "./small_service.ts";

/**
 * `lost`: nobody is stopped, which takes time to find out. `late`: the other server is stopped, and the answer comes
 * later.
 */
export type FenceFault = "lost" | "late";

/** One server. What is in here is replaced, never changed, so that a copy is a copy of the fields. */
export class Server {
  /** Null: its agent does not run. */
  engine: Engine | null = null;
  /** Other copies of this server have the same engine. */
  shared = false;
  /** Null: there is nothing on it. */
  disk: DurableState | null = null;
  /** Counts its starts. */
  life = 0;
  /** The group is up, as far as anybody can tell. */
  active = false;
  /** Under which epoch the group was last started here; null: it was not. */
  raising: number | null = null;
  /** When what is up will be down, by an emergency stop or the dead man's switch; Infinity: nobody stops it. */
  downAtMs = Infinity;
  /** Under which epoch the emergency stop is to be answered. */
  stopping: number | null = null;
  /** True while the leftovers of an earlier life are being removed. */
  sweeping = false;
  /** The write that hangs; `true`: the next one with something new will. */
  hanging: Write | true | null = null;
  /** True if nothing can be stopped here before the machine ends. */
  stuck = false;
  /** The stop of a service that is slow until the machine ends; null: it is quick. Each copy has its own. */
  slow: SlowStop | null = null;
  service: SmallService = NEW_SERVICE;
  /** False while the machine is off. */
  powered = true;
  /** Counts the boots of the machine. */
  boots = 1;
  /** The dead man's switch of the group is armed. Only that of a frozen group is not. */
  guarded = true;
  /** The outcome of the next order to stop another server: see {@linkcode FenceFault}. Null: it works. */
  fenceFault: FenceFault | null = null;
  /** The answer of the fence to the order that went wrong; null: there is none. */
  fenced: Extract<Event, { type: "fenced" }> | null = null;
  /** The agent stands still; the latest heartbeat of each server waits for it. Null: it runs. */
  waiting: readonly Event[] | null = null;

  /** The latest report of this life of the agent on the copy here. */
  reported = "";

  constructor(readonly name: string) {}

  /** A copy that can go another way. */
  fork(): Server {
    const copy: Server = Object.assign(Object.create(Server.prototype), this);
    if (this.engine) copy.shared = this.shared = true;
    copy.slow = this.slow?.fork() ?? null;
    return copy;
  }

  /** Its agent is gone, with whatever it waited for. */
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

  /** Returns what the fence says of an order at once; null: it says it later. */
  fences(server: string, request: number): Extract<Event, { type: "fenced" }> | null {
    const { fenceFault } = this;
    const answer = { type: "fenced", server, request, stopped: fenceFault !== "lost", message: "" } as const;
    this.fenceFault = null;
    if (fenceFault === null) return answer;
    this.fenced = answer;
    return null;
  }

  /** Its engine, to be stepped. */
  own(): Engine | null {
    if (this.engine && this.shared) this.engine = this.engine.fork();
    this.shared = false;
    return this.engine;
  }
}
