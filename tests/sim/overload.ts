/**
 * Adds load that follows the groups to a history: many groups, stops that don't finish in time, and an active server
 * that is unreachable for about as long as its lease lasts, back for a moment, and gone again. Uses its own random
 * stream, so the rest of the history is unaffected.
 */
import type { Timing } from "../../core/cluster/timing.ts";
import { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";
import type { NetworkFaults } from "./network_faults.ts";

/**
 * Share of the histories with many groups, and of those that end with an active server that is too busy to stop in
 * time.
 */
const MANY_GROUPS_SHARE = 0.03;
const OVERLOADED = 0.12;
/** Share of the overloaded ones in which the tie-breaker changes sides right before it is needed. */
const CHANGING = 0.6;
/** The range of the number of groups in a history with many. */
const MANY: readonly [number, number] = [10, 15];

/** The overload of one history. */
export class Overload {
  readonly #random: Random;
  readonly #overloaded: boolean;
  readonly #later: Random;
  /** Undefined: the usual number of groups. */
  readonly groups: number | undefined;

  constructor(seed: number) {
    this.#random = new Random(seed ^ 0x51ed270b);
    this.#later = new Random(seed ^ 0x2c1b3c6d);
    this.#overloaded = this.#random.chance(OVERLOADED);
    this.groups = this.#random.chance(MANY_GROUPS_SHARE) ? Math.floor(this.#random.between(...MANY)) : undefined;
  }

  /** Adds the overload to a plan. Stops that never finish are within the guarantees: the machine then powers off. */
  draw(servers: readonly string[], timing: Timing, network: NetworkFaults, draft: Draft): void {
    if (!this.#overloaded) return;
    const random = this.#random;
    const between = (from: number, to: number) => Math.round(random.between(from, to));
    network.heal();
    draft.act("weather");
    draft.act("start", { server: "all" });
    draft.wait(3 * timing.detectionMs);
    const slow: readonly [number, number] = random.chance(0.5) ? [1.02, 1.6] : [2, 4];
    for (const server of servers) draft.act("manners", { server, "emergency-stop": slow });
    const server = random.pick(servers);
    network.isolate(server);
    draft.wait(timing.leaseMs + between(-100, timing.stopMs));
    network.heal();
    draft.wait(between(20, timing.leaseMs + timing.stopMs));
    if (random.chance(0.7)) network.isolate(server);
    draft.wait(between(timing.detectionMs, 2 * timing.detectionMs));
    network.heal();
    if (this.#later.chance(CHANGING)) this.#changeSides(servers, timing, network, draft);
    for (const server of servers) draft.act("manners", { server });
  }

  /**
   * An active server that can't stop is cut off. When its lease has expired, the tie-breaker is reachable from its side
   * and not from the other, where no agent runs until a claim is due.
   */
  #changeSides(servers: readonly string[], timing: Timing, network: NetworkFaults, draft: Draft): void {
    const random = this.#later;
    draft.act("start", { server: "all" });
    draft.wait(4 * timing.detectionMs);
    const server = random.pick(servers);
    network.isolate(server);
    const changesMs = Math.round(timing.leaseMs + random.between(0, timing.stopMs));
    draft.wait(changesMs);
    network.changeSides(server);
    const pauseMs = timing.detectionMs - changesMs + Math.round(random.between(-50, 150));
    for (const other of servers) {
      if (other !== server && pauseMs < timing.leaseMs) draft.act("pause", { server: other, for: pauseMs }, 1);
    }
    draft.wait(2 * timing.detectionMs);
    network.heal();
    draft.wait(timing.detectionMs);
  }
}
