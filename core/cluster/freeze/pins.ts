/**
 * Pins: the memory of a cluster in maintenance. While a group is **frozen**, it is *pinned* to the server that carries
 * it: no voter gives it to another one, however long the holder is silent. So the holder needs no lease and no dead
 * man's switch, and its agent can be stopped, replaced and started while the service runs.
 *
 * ## The rule
 *
 * Each server has its own pin for each group: a number that only grows. Odd: the group is pinned to that server. Even:
 * it is not any more. So the number 2k ends the pin 2k - 1 and no other one, no matter which server writes it. Of two
 * numbers the higher one counts. Each server writes every number that it hears of to its disk, and tells others only
 * what is there. A voter that has written the pin of a server refuses the group to everybody else.
 *
 * ## Why there is one carrier
 *
 * The holder A of group G under epoch e writes pin n. The pin is *confirmed* once a set W of votes has written it
 * **beside a vote record that names A and e** (`freeze.ts`), so that every majority that another server could win
 * contains a vote of W. Only then A stops to need a lease.
 *
 * 1. Assume that another server C wins G later. Then a vote v of W has said yes to C.
 * 2. v did not say it before it wrote pin n. Its vote record would name C and a later epoch, and epochs only grow.
 * 3. So v said it afterwards, and had heard that pin n has ended.
 * 4. Only these end pin n: A itself, when it has its lease and its switch again, or when all of G is down; a server
 *    that is certain that A is off, because a fence or an operator has confirmed it; and a server that has a lease for
 *    G. By steps 1 to 3 the last one comes after one of the others.
 *
 * W is a majority of all votes that exist. Which votes can be in it:
 *
 * - **A witness** can. Its record contains the pins, and only a server that has read it can replace it.
 * - **A tie-breaker** can't, because it remembers nothing and says yes to anybody. So the servers alone must be such a
 *   majority; of two servers both must be in W. C needs one server less than that, and so one of W.
 * - **A vote that fencing stands in for** does not count. A server that is off has written nothing.
 * - **In every case** the pin must also be on another disk than that of A, or in the record of the witness. A may hold
 *   the votes of servers that have left, and would forget the pin for all of them.
 *
 * A pin that was never confirmed keeps others away too, where it was heard. Its server ends it when the group is down
 * there; otherwise the next server with a lease does.
 *
 * ## Nothing forgets a pin
 *
 * - A **restart** reads it from the disk.
 * - A voter that has **lost its disk** says nothing before it has heard all other servers (`votes/forgetful.ts`), and
 *   every heartbeat contains the sender's pins.
 * - A **holder that has lost its disk** learns its own pin in this way. The others may not have heard yet that it was
 *   confirmed, although the operator has. So the holder keeps the group down until a thaw, as after a reboot.
 * - A **vote that moves** comes with a heartbeat, and so with the pins of its giver.
 * - A server **that is added** has lost its disk, in this sense. `baton apply` adds and removes none during a freeze.
 *
 * ## After the agent's return
 *
 * A pin says in which boot of A's machine it was confirmed. An agent that starts in the same boot checks each resource,
 * and goes on with the group (`adopted`). Nobody else can have it: the pin would have ended, and the agent stops the
 * group when it hears of that. After a reboot, or if a resource is not there, the agent removes what is left. The pin
 * stays, so no server starts the group before an operator thaws it.
 *
 * A pin that has ended because A was off says so. A server that hears of it doubts its copy of the group's data,
 * because A may have written alone (`copies/copy_fitness.ts`). By step 3 the next carrier has heard of it.
 *
 * A server that is pinned is never stopped by a fence, because its silence means nothing.
 *
 * @module
 */
import { hasNext } from "../numbers.ts";
import type { AdmittedHeartbeat } from "../protocol/message.ts";
import type { ClusterSpec } from "../spec.ts";
import type { DurableState } from "../votes/durable.ts";
import {
  type BLOCK_BOOT,
  FORGOTTEN_BOOT,
  type GroupPins,
  isBlock,
  isFreeze,
  isOn,
  isRestart,
  lifetimeMs,
  NO_PIN,
  NO_PINS,
  OFF_BOOT,
  type Pin,
  RESTART_BOOT,
  together,
} from "./pin.ts";

/** The data of a server that its pins depend on. */
export interface PinsOwner {
  readonly me: string;
  readonly boot: string | undefined;
  readonly spec: Pick<ClusterSpec, "servers" | "groups">;
  readonly durable: Pick<DurableState, "pins" | "intents">;
  readonly data: { doubt(group: string): void };
  /** Notes that the durable memory has changed. */
  remember(): void;
}

/** The pins that this server knows. */
export class Pins {
  constructor(private readonly local: PinsOwner) {}

  /** Returns the latest pin of a group to a server, on the disk or not yet. */
  of(group: string, server: string): Pin {
    return this.#all(group)[server] ?? NO_PIN;
  }

  /**
   * Returns the servers except `but` to which a group is pinned. Of a removed server only the pin of a restart counts:
   * it extends a lease, and expires by itself.
   */
  servers(group: string, but?: string): string[] {
    const all = this.#all(group);
    if (all === NO_PINS) return [];
    const { servers } = this.local.spec;
    const removed = Object.keys(all).filter((server) => !servers.includes(server) && isRestart(all[server]!));
    return [...servers, ...removed].filter((server) => server !== but && isOn(all[server] ?? NO_PIN));
  }

  /** Returns the server on which a group is frozen; undefined if there is none. A confirmed pin goes before others. */
  holder(group: string): string | undefined {
    const servers = this.servers(group).filter((server) => isFreeze(this.of(group, server)));
    return servers.find((server) => this.of(group, server).boot !== undefined) ?? servers[0];
  }

  /** Returns the server on which a group is blocked, this one before others; undefined if there is none. */
  blockedOn(group: string): string | undefined {
    const servers = this.servers(group).filter((server) => isBlock(this.of(group, server)));
    return servers.includes(this.local.me) ? this.local.me : servers[0];
  }

  /** Returns whether a group is pinned to `server` by a freeze, thawed or not. */
  hasFreeze(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isFreeze(this.of(name, server)));
  }

  /** Returns whether the agent of `server` is restarting under a running group. */
  isRestarting(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isRestart(this.of(name, server)));
  }

  /** Returns whether an operator wants the group to be frozen, wherever it is. */
  wanted(group: string): boolean {
    const intent = this.local.durable.intents[group];
    return intent !== undefined && intent.run && intent.frozen !== undefined;
  }

  /** Returns whether a group is pinned to `server`. */
  isPinned(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isOn(this.of(name, server)));
  }

  /** Returns a group that is frozen on `server`, and that nobody has thawed. */
  keptOn(server: string): string | undefined {
    return this.local.spec.groups.find(({ name }) => isOn(this.of(name, server)) && this.wanted(name))?.name;
  }

  /** Learns from a heartbeat. */
  receive({ groups }: AdmittedHeartbeat): void {
    for (const { name } of this.local.spec.groups) this.learn(name, groups[name]?.pins);
  }

  /** Learns the pins that another server, or the witness, has written. */
  learn(group: string, theirs: GroupPins | undefined): void {
    if (!theirs) return;
    const mine = this.#all(group);
    const all = together(mine, theirs);
    if (all === mine) return;
    this.#write(group, all);
    // Only this server begins its pins, so it has forgotten one that it learns from others.
    const { me } = this.local;
    // A server that was off may have gone on without any other copy of its data, and no vote could record that.
    const wasOff = ([server, pin]: [string, Pin]) => server !== me && pin !== mine[server] && pin.boot === OFF_BOOT;
    if (Object.entries(all).some(wasOff)) this.local.data.doubt(group);
    const own = all[me];
    if (own && own !== mine[me] && isOn(own)) this.#set(group, me, { boot: FORGOTTEN_BOOT, ...own });
  }

  /** Pins the group to this server. Nothing follows from it before it is confirmed. */
  begin(group: string, boot?: typeof BLOCK_BOOT): void {
    const { me } = this.local;
    const { number } = this.of(group, me);
    // The end of the pin needs a number too.
    if (!isOn({ number }) && hasNext(number + 1)) this.#set(group, me, { number: number + 1, ...(boot && { boot }) });
  }

  /** Pins the group to this server for `ms`. That replaces the pin of an earlier restart without a gap. */
  beginRestart(group: string, ms: number): void {
    const { me } = this.local;
    const pin = this.of(group, me);
    const number = pin.number + (isOn(pin) ? 2 : 1);
    this.#set(group, me, { number, boot: `${RESTART_BOOT}${Math.max(ms, isRestart(pin) ? lifetimeMs(pin) : 0)}` });
  }

  /** Notes that the pin of this server is confirmed. */
  confirm(group: string, boot = this.local.boot): void {
    const { me } = this.local;
    if (boot !== undefined) this.#set(group, me, { number: this.of(group, me).number, boot });
  }

  /** Ends the pin to `server` if there is one. The callers say why they may. */
  end(group: string, server: string, boot?: typeof OFF_BOOT): void {
    const { number } = this.of(group, server);
    if (isOn({ number })) this.#set(group, server, { number: number + 1, ...(boot && { boot }) });
  }

  #all(group: string): GroupPins {
    return this.local.durable.pins[group] ?? NO_PINS;
  }

  #set(group: string, server: string, pin: Pin): void {
    this.#write(group, { ...this.#all(group), [server]: pin });
  }

  #write(group: string, pins: GroupPins): void {
    this.local.durable.pins[group] = pins;
    this.local.remember();
  }
}
