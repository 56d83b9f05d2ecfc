/**
 * Pins keep a group on one server during maintenance. While a group is **frozen** (`baton freeze`), it is *pinned* to
 * its active server, the holder: no voter grants the group to another server, however long the holder is silent. The
 * holder therefore needs no lease and no dead man's switch, and its agent can be stopped, replaced and started while
 * the service runs.
 *
 * ## The rule
 *
 * Each server has its own pin for each group: a counter that only grows. An odd value means that the group is pinned to
 * that server, and an even value that it no longer is. So the value 2k ends pin 2k - 1 and no other, whichever server
 * writes it. Of two values, the higher one wins. Each server persists every value that it receives, and sends only
 * persisted values. A voter that has persisted a pin to one server refuses the group to all others.
 *
 * ## Why there is at most one active server
 *
 * Holder A of group G under epoch e writes pin n. The pin is *confirmed* once a set W of votes has persisted it
 * **together with a vote record that names A and e** (`freeze.ts`), where every majority that another server could win
 * contains a vote of W. Only then does A stop needing a lease.
 *
 * 1. Assume that another server C wins G later. Then some vote v in W was granted to C.
 * 2. v was not granted to C before it persisted pin n. Otherwise its vote record would have named C and a later epoch,
 *    and epochs only grow.
 * 3. So v was granted afterwards, which means that v had received the end of pin n.
 * 4. Only three parties end pin n: A itself, once it has its lease and its dead man's switch again or all of G is down;
 *    a server to which a fence or an operator has confirmed that A is off; and a server that holds a lease for G. By
 *    steps 1 to 3, the third can only follow one of the first two.
 *
 * W is a majority of all configured votes. Which votes count towards it:
 *
 * - **A witness** counts. Its record contains the pins, and only a server that has read the record can replace it.
 * - **A tie-breaker** does not, because it keeps no state and supports any server. So the servers alone must form such
 *   a majority; with two servers, both must be in W. With the tie-breaker, C needs one server fewer than that, and so
 *   still needs one in W.
 * - **The vote of a fenced server** does not count, because a server that is off has persisted nothing.
 * - **In every case** the pin must also be on a disk other than A's, or in the witness's record. A may hold the votes
 *   of servers that have left, and the loss of its disk would erase the pin for all of them.
 *
 * An unconfirmed pin also excludes other servers, at every voter that has received it. Its own server ends it when the
 * group is down there; otherwise the next server with a lease does.
 *
 * ## Why no pin is lost
 *
 * - After a **restart**, the agent reads the pins from disk.
 * - A voter that has **lost its disk** abstains until it has received a heartbeat from every other server
 *   (`votes/lost_state.ts`), and every heartbeat contains the sender's pins.
 * - A **holder that has lost its disk** recovers its own pin in the same way. The others may not yet know that the pin
 *   was confirmed, although the operator does. So the holder keeps the group down until a thaw, as after a reboot.
 *   Only the witness may still have the pin, and the group may still run if the machine was not rebooted. So such a
 *   server neither grants the group nor transfers its vote until it has read the witness, has seen the group run
 *   elsewhere, or has finished its startup cleanup (`votes/voter.ts`).
 * - A **transferred vote** arrives in a heartbeat, and so with the pins of the server that gives it.
 * - A **newly added server** is treated like one that has lost its disk. `baton apply` neither adds nor removes servers
 *   during a freeze.
 *
 * ## When the agent returns
 *
 * A pin records the boot of A's machine in which it was confirmed. An agent that starts in the same boot checks each
 * resource and adopts the group (the event `adopted`). No other server can be running it: that would require the pin to
 * have ended, and the agent stops the group as soon as it receives that end. That also holds if a resource is
 * missing, which is then started after the thaw. After a reboot, the agent runs its startup cleanup. The pin stays, so
 * Baton starts the group nowhere until an operator thaws it (`unmanaged.ts`).
 *
 * A pin that was ended because A was off, or after A had lost its state, records that. A server that receives it
 * distrusts its replica of the group's data, because A may have written alone (`replicas/replica_fitness.ts`). By step 3,
 * the next active server has received it.
 *
 * A server to which a group is pinned is never fenced, because its silence does not indicate a failure.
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
  isInForce,
  isRestart,
  lifetimeMs,
  mergePins,
  NO_PIN,
  NO_PINS,
  OFF_BOOT,
  type Pin,
  RESTART_BOOT,
} from "./pin.ts";

/** The part of a server's data that `Pins` needs. */
export interface PinsOwner {
  readonly me: string;
  readonly boot: string | undefined;
  readonly spec: Pick<ClusterSpec, "servers" | "groups">;
  readonly durable: Pick<DurableState, "pins" | "intents">;
  readonly data: { doubt(group: string): void };
  /** Marks the durable state as changed. */
  markDirty(): void;
}

/** The pins that this server knows. */
export class Pins {
  constructor(private readonly local: PinsOwner) {}

  /** Returns the latest pin of a group to a server, whether or not it is persisted yet. */
  of(group: string, server: string): Pin {
    return this.#all(group)[server] ?? NO_PIN;
  }

  /**
   * Returns the servers to which a group is pinned, apart from `except`. For a server that was removed from the
   * configuration, only a restart pin (`agent_restarts.ts`) counts: it extends a lease, and expires by itself.
   */
  servers(group: string, except?: string): string[] {
    const merged = this.#all(group);
    if (merged === NO_PINS) return [];
    const { servers } = this.local.spec;
    const removed = Object.keys(merged).filter((server) => !servers.includes(server) && isRestart(merged[server]!));
    return [...servers, ...removed].filter((server) => server !== except && isInForce(merged[server] ?? NO_PIN));
  }

  /** Returns the server on which a group is frozen; undefined if there is none. A confirmed pin takes precedence. */
  holder(group: string): string | undefined {
    const servers = this.servers(group).filter((server) => isFreeze(this.of(group, server)));
    return servers.find((server) => this.of(group, server).boot !== undefined) ?? servers[0];
  }

  /** Returns the server on which a group is blocked, preferring this one; undefined if there is none. */
  blockedOn(group: string): string | undefined {
    const servers = this.servers(group).filter((server) => isBlock(this.of(group, server)));
    return servers.includes(this.local.me) ? this.local.me : servers[0];
  }

  /** Returns whether a freeze pins any group to `server`, even if a thaw has been requested. */
  hasFreeze(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isFreeze(this.of(name, server)));
  }

  /** Returns whether the agent of `server` is restarting while a group keeps running there. */
  isRestarting(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isRestart(this.of(name, server)));
  }

  /** Returns whether an operator has requested a freeze of the group, on whichever server it runs. */
  isFreezeRequested(group: string): boolean {
    const intent = this.local.durable.intents[group];
    return intent !== undefined && intent.run && intent.frozen !== undefined;
  }

  /** Returns whether any group is pinned to `server`. */
  isPinned(server: string): boolean {
    return this.local.spec.groups.some(({ name }) => isInForce(this.of(name, server)));
  }

  /** Returns a group that is frozen on `server` and has no thaw requested. */
  frozenGroupOn(server: string): string | undefined {
    return this.local.spec.groups.find(({ name }) => isInForce(this.of(name, server)) && this.isFreezeRequested(name))
      ?.name;
  }

  /** Merges the pins in a heartbeat. */
  receive({ groups }: AdmittedHeartbeat): void {
    for (const { name } of this.local.spec.groups) this.merge(name, groups[name]?.pins);
  }

  /** Merges the pins that another server or the witness has persisted. */
  merge(group: string, theirs: GroupPins | undefined): void {
    if (!theirs) return;
    const mine = this.#all(group);
    const merged = mergePins(mine, theirs);
    if (merged === mine) return;
    this.#write(group, merged);
    // Only this server creates its own pins. So if it first learns of one from others, it has lost its state, and marks
    // the pin with `FORGOTTEN_BOOT` unless the pin already has a `boot`.
    const { me } = this.local;
    // A server that was confirmed off, or lost its state, may have written data that no other replica has, and no voter
    // could record that. So the local replica may be outdated.
    const wasOff = ([server, pin]: [string, Pin]) => server !== me && pin !== mine[server] && pin.boot === OFF_BOOT;
    if (Object.entries(merged).some(wasOff)) this.local.data.doubt(group);
    const own = merged[me];
    if (own && own !== mine[me] && isInForce(own)) this.#set(group, me, { boot: FORGOTTEN_BOOT, ...own });
  }

  /** Pins the group to this server. This server relies on the pin only once it is confirmed. */
  begin(group: string, boot?: typeof BLOCK_BOOT): void {
    const { me } = this.local;
    const { number } = this.of(group, me);
    // The counter needs room for the increment that ends the pin.
    if (!isInForce({ number }) && hasNext(number + 1)) {
      this.#set(group, me, { number: number + 1, ...(boot && { boot }) });
    }
  }

  /** Pins the group to this server for `ms`. That replaces the pin of an earlier restart without a gap. */
  beginRestart(group: string, ms: number): void {
    const { me } = this.local;
    const pin = this.of(group, me);
    const number = pin.number + (isInForce(pin) ? 2 : 1);
    this.#set(group, me, { number, boot: `${RESTART_BOOT}${Math.max(ms, isRestart(pin) ? lifetimeMs(pin) : 0)}` });
  }

  /** Notes that the pin of this server is confirmed. */
  confirm(group: string, boot = this.local.boot): void {
    const { me } = this.local;
    if (boot !== undefined) this.#set(group, me, { number: this.of(group, me).number, boot });
  }

  /** Ends the pin to `server`, if there is one. Each caller documents why that is safe. */
  end(group: string, server: string, boot?: typeof OFF_BOOT): void {
    const { number } = this.of(group, server);
    if (isInForce({ number })) this.#set(group, server, { number: number + 1, ...(boot && { boot }) });
  }

  #all(group: string): GroupPins {
    return this.local.durable.pins[group] ?? NO_PINS;
  }

  #set(group: string, server: string, pin: Pin): void {
    this.#write(group, { ...this.#all(group), [server]: pin });
  }

  #write(group: string, pins: GroupPins): void {
    this.local.durable.pins[group] = pins;
    this.local.markDirty();
  }
}
