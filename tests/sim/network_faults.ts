/**
 * Generates random network faults. The network is always set as a whole. With a tie-breaker exactly one side of a
 * partition reaches it, for the whole duration of the partition: that is what a weak vote assumes. With a fence, that
 * assumption is not needed.
 */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import type { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** Adds network faults to a plan. */
export class NetworkFaults {
  readonly #servers: readonly string[];
  readonly #tieBreaker: boolean;
  /**
   * True if it does not matter who reaches the tie-breaker, because a failover waits until the other server is fenced.
   */
  readonly #isFenced: boolean;

  constructor(spec: ClusterSpec, private readonly random: Random, private readonly draft: Draft) {
    this.#servers = spec.servers;
    this.#tieBreaker = spec.tieBreaker;
    this.#isFenced = spec.fence !== undefined;
  }

  heal(): void {
    this.draft.act("heal");
  }

  /** Two sides that don't hear each other. */
  partition(inMs = 0): void {
    const { random } = this;
    const left = this.#servers.filter(() => random.chance(0.5));
    const right = this.#servers.filter((name) => !left.includes(name));
    const side = left.length === 0 || right.length === 0 ? this.#servers : random.chance(0.5) ? left : right;
    this.#set(links(left, right, true), side, inMs);
  }

  /** Cuts all links. */
  blackout(): void {
    this.#set(links(this.#servers, this.#servers), []);
  }

  isolate(server: string): void {
    const others = this.#servers.filter((other) => other !== server);
    this.#set(links([server], others, true), others);
  }

  /** The same cut, but now it is the other side that reaches the tie-breaker. */
  changeSides(server: string): void {
    this.#set(links([server], this.#servers.filter((other) => other !== server), true), [server]);
  }

  /**
   * Cuts random single directions. Of servers that may not hear each other at all, only one reaches the tie-breaker.
   */
  partial(): void {
    const { random } = this;
    const cut = links(this.#servers, this.#servers).filter(() => random.chance(0.35));
    this.#set(cut, random.chance(0.2) ? [] : [random.pick(this.#servers)]);
  }

  /** Cuts all links from, or all links to, one server. In a `steady` history all may still reach the tie-breaker. */
  oneWay(steady: boolean): void {
    const { random } = this;
    const victim = random.pick(this.#servers);
    const others = this.#servers.filter((name) => name !== victim);
    const cut = random.chance(0.5) ? links([victim], others) : links(others, [victim]);
    const side = random.pick([[victim], others]);
    this.#set(cut, side, 0, steady && random.chance(0.33));
  }

  /** Cuts the link while all servers reach the tie-breaker, which a tie-breaker alone can't survive. */
  linkCut(): void {
    this.#set(links(this.#servers, this.#servers), this.#servers);
  }

  degrade(): void {
    const { random, draft } = this;
    // With a weak vote a network that loses everything for a while is a partition in which both reach the tie-breaker.
    const weak = this.#tieBreaker && !this.#isFenced;
    draft.act("weather", {
      loss: random.chance(0.5) ? 0 : draft.between(0, weak ? 0.15 : 0.6),
      duplicates: draft.between(0, 0.3),
      delay: [0.1, draft.between(1, weak ? 300 : 1_500)],
    });
  }

  /** Makes the tie-breaker unreachable for all, or heals everything. */
  toggleTieBreaker(): void {
    if (this.random.chance(0.5)) this.draft.act("tie-breaker-dead");
    else this.heal();
  }

  #set(cut: readonly string[], reach: readonly string[], inMs = 0, orAll = false): void {
    const everybody = this.#isFenced && this.random.chance(0.4);
    this.draft.act("network", {
      cut: names(cut),
      reach: names(everybody ? this.#servers : reach),
      "or-all-if-acquainted": orAll || undefined,
    }, inMs);
  }
}

function links(from: readonly string[], to: readonly string[], both = false): string[] {
  return from.flatMap((a) =>
    to.filter((b) => a !== b).flatMap((b) => both ? [`${a}>${b}`, `${b}>${a}`] : [`${a}>${b}`])
  );
}

function names(list: readonly string[]): string {
  return list.length === 0 ? "none" : list.join(",");
}
