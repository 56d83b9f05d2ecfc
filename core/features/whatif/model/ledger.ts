/**
 * The ledger of a simulation: the ground truth of which servers ran which group, and when. It observes every server at
 * every moment.
 *
 * A server *serves* a group if all its resources can act, the engine has reported it online, and the machine runs and
 * is not cut off from its clients. It *holds* a group if any of its resources can act. Baton's guarantee of at most one
 * active server is about holding.
 *
 * @module
 */
import type { Machine } from "../../../simulation/machine.ts";
import type { World } from "../../../simulation/world.ts";

/** A period in simulated milliseconds; `untilMs` is null while it lasts. */
export interface Span {
  fromMs: number;
  untilMs: number | null;
}

/** A period in which a server serves a group. */
export interface ServingSpan extends Span {
  server: string;
}

/** A split brain: a period in which two or more servers hold a group at once. */
export interface SplitBrainSpan extends Span {
  servers: string[];
  /** The servers that were stalled when it began. */
  stalledServers: string[];
  /** For how much of this period at least one of them was stalled. */
  stillMs: number;
}

/** The ledger of one group. `before`: the servers that served it when the ledger began. */
export interface GroupLedger {
  before: string[];
  carried: ServingSpan[];
  outages: Span[];
  splitBrains: SplitBrainSpan[];
}

/** Facts about machines that the simulated `World` does not know. */
export interface MachineFacts {
  /** Returns whether no client reaches the machine. */
  cutOff(machine: Machine): boolean;
  /** Returns whether the whole machine is stalled. */
  isStalled(machine: Machine): boolean;
}

/** The ledger. */
export class Ledger {
  readonly #accounts = new Map<string, GroupLedger>();
  /** Group -> servers whose engine says that the group is online there. */
  readonly #announced = new Map<string, Set<string>>();
  /** The groups that had a stalled holder at the latest update. */
  readonly #withStalledHolder = new Set<GroupLedger>();
  #read = 0;
  #latestMs = 0;

  constructor(private readonly world: World, private readonly machineFacts: MachineFacts) {
    this.begin();
  }

  /** Discards everything so far, and starts to record. */
  begin(): void {
    for (const { name } of this.world.spec.groups) {
      const before = this.serving(name);
      this.#accounts.set(name, { before, carried: [], outages: [], splitBrains: [] });
    }
    this.update();
  }

  account(group: string): GroupLedger {
    const account = this.#accounts.get(group);
    if (!account) throw new Error(`the simulation has no record of group ${group}`);
    return account;
  }

  /** Returns the servers on which clients are served now. */
  serving(group: string): string[] {
    this.#readTrace();
    const resources = this.world.spec.groups.find(({ name }) => name === group)?.resources.length ?? 0;
    const announced = this.#announced.get(group);
    if (!announced) return [];
    return this.world.machines.filter((machine) => {
      const complete = machine.powered && (machine.upResources.get(group)?.size ?? 0) >= resources;
      if (!complete) announced.delete(machine.name);
      const acting = [...machine.resources()].filter(([, of]) => of === group).length;
      if (!announced.has(machine.name) || acting < resources) return false;
      return !this.machineFacts.isStalled(machine) && !this.machineFacts.cutOff(machine);
    }).map(({ name }) => name);
  }

  /** Records what has changed since the last call. */
  update(): void {
    const { nowMs } = this.world;
    for (const { name } of this.world.spec.groups) {
      const account = this.account(name);
      const serving = this.serving(name);
      this.#updateServing(account, serving);
      this.#toggle(account.outages, serving.length === 0, () => ({ fromMs: nowMs, untilMs: null }));
      this.#updateSplitBrain(account, this.world.machines.filter((machine) => machine.canAct(name)));
    }
    this.#latestMs = nowMs;
  }

  #readTrace(): void {
    const { trace } = this.world;
    for (; this.#read < trace.length; this.#read++) {
      const { server, reason } = trace[this.#read]!;
      if (reason.code !== "online" || reason.group === undefined) continue;
      const announced = this.#announced.get(reason.group) ?? new Set();
      this.#announced.set(reason.group, announced.add(server));
    }
  }

  #updateServing({ carried }: GroupLedger, serving: readonly string[]): void {
    const { nowMs } = this.world;
    for (const span of carried) if (span.untilMs === null && !serving.includes(span.server)) span.untilMs = nowMs;
    for (const server of serving) {
      const open = carried.some((span) => span.untilMs === null && span.server === server);
      if (!open) carried.push({ server, fromMs: nowMs, untilMs: null });
    }
  }

  #updateSplitBrain(account: GroupLedger, holders: readonly Machine[]): void {
    const { nowMs } = this.world;
    const { splitBrains } = account;
    const stalled = holders.filter((machine) => this.machineFacts.isStalled(machine)).map(({ name }) => name);
    const latest = splitBrains.at(-1);
    // Nothing has changed between the latest update and now.
    if (latest?.untilMs === null && this.#withStalledHolder.has(account)) latest.stillMs += nowMs - this.#latestMs;
    this.#toggle(splitBrains, holders.length > 1, () => ({
      fromMs: nowMs,
      untilMs: null,
      servers: holders.map(({ name }) => name),
      stalledServers: stalled,
      stillMs: 0,
    }));
    if (stalled.length > 0) this.#withStalledHolder.add(account);
    else this.#withStalledHolder.delete(account);
  }

  /** Opens or closes the latest period. Returns it while it is open. */
  #toggle<S extends Span>(spans: S[], lasts: boolean, open: () => S): S | undefined {
    const latest = spans.at(-1);
    if (latest?.untilMs === null) {
      if (lasts) return latest;
      latest.untilMs = this.world.nowMs;
      return undefined;
    }
    if (!lasts) return undefined;
    const span = open();
    spans.push(span);
    return span;
  }
}
