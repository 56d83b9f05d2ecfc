/**
 * The services of one machine that take their time to stop. It knows when their processes really end, and how long
 * Baton waits for that: for as long as the stop command runs, or for the members that it sees.
 *
 * Processes that outlive a stop count as a carrier, with two exceptions that `docs/safety.md` names. Of a service that
 * Baton can't see, a living agent has only the word of the stop command. After a switch, such a service has to end by
 * itself within the time that the other servers wait.
 *
 * @module
 */
import { blindnessAfter, type Members } from "../cluster/stopping/sight.ts";
import type { Sight } from "./conditions.ts";
import type { Scene, Server } from "./scene.ts";

/** The processes that an agent finds after the start of a service. */
const SEEN: Members = { all: ["app (100)"], clients: [], outside: [], logins: [] };
const MEMBERS: Readonly<Record<Sight, Members>> = {
  seen: SEEN,
  "no-member": { ...SEEN, all: [] },
  "no-cgroup": { ...SEEN, outside: undefined },
  client: { ...SEEN, clients: SEEN.all },
  escaped: { ...SEEN, outside: SEEN.all },
  login: { ...SEEN, logins: ["session-c1.scope"] },
};

/** The slow services of a machine. */
export class SlowStops {
  /** Group -> when its service will be down, since somebody has asked it to stop; in true time. */
  readonly #downMs = new Map<string, number>();
  /** Group -> until when its processes outlive a stop, in true time. */
  readonly #lingersMs = new Map<string, number>();

  constructor(private readonly machine: Server, private readonly world: Scene) {}

  isSlow(group: string): boolean {
    const { stopsMs, slowGroup = group } = this.machine.manners;
    return stopsMs !== undefined && slowGroup === group;
  }

  /** True if the processes of the slow services are members, so that Baton can wait for them and kill them. */
  get areSeen(): boolean {
    return this.machine.manners.sight === "seen";
  }

  /** Returns whether the agent believes that it sees all processes of a group. */
  isVouchedFor(group: string): boolean {
    const members = MEMBERS[this.isSlow(group) ? this.machine.manners.sight ?? "no-member" : "seen"];
    return blindnessAfter(members) === undefined;
  }

  /** Asks a service to stop. Returns the time until Baton finds it down without a kill; 0 if it is not slow. */
  ask(group: string): number {
    const { stopsMs = 0, returnsEarly } = this.machine.manners;
    if (!this.isSlow(group) || !this.machine.active(group)) {
      this.#downMs.delete(group);
      return 0;
    }
    const { nowMs } = this.world;
    const downMs = Math.min(this.#downMs.get(group) ?? Infinity, nowMs + stopsMs);
    this.#downMs.set(group, downMs);
    return returnsEarly && !this.areSeen ? 0 : Math.max(0, downMs - nowMs);
  }

  /** Kills the members of a group. */
  kill(group: string): void {
    if (this.areSeen) this.#downMs.delete(group);
  }

  /** Notes that an agent takes the service for down. */
  stoppedByAgent(group: string): void {
    this.#linger(group, this.areSeen ? Infinity : -Infinity);
  }

  /** Notes that a switch takes the service for down. Other servers may begin at `othersMs`, in true time. */
  stoppedBySwitch(group: string, othersMs: number): void {
    this.#linger(group, this.areSeen ? Infinity : othersMs);
  }

  /** Returns whether processes of the group have outlived its stop. */
  lingers(group: string): boolean {
    return this.world.nowMs < (this.#lingersMs.get(group) ?? -Infinity);
  }

  /** Notes that the service starts, so that an earlier request to stop does not count for it. */
  started(group: string): void {
    this.#downMs.delete(group);
  }

  /** Notes that the machine is off. */
  clear(): void {
    this.#downMs.clear();
    this.#lingersMs.clear();
  }

  #linger(group: string, mostMs: number): void {
    this.#lingersMs.set(group, Math.min(mostMs, this.#downMs.get(group) ?? -Infinity));
  }
}
