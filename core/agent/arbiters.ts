/**
 * Bundles the external parties that an agent consults besides the other servers: the tie-breakers, the witness, the
 * fence device, and EC2 (for the state of the other instances). A failover drill can isolate this server from all of
 * them.
 *
 * @module
 */
import type { Event } from "../cluster/events.ts";
import type { LastHeard } from "../cluster/queries.ts";
import type { Reason } from "../cluster/reasons.ts";
import type { Unprepared } from "../cluster/reasons/journal_events.ts";
import type { Timing } from "../cluster/timing.ts";
import type { ClusterConfig } from "../config/config.ts";
import type { Clock } from "./clock.ts";
import type { Contexts } from "./contexts.ts";
import type { Isolation } from "./interconnect/isolation.ts";
import { type FenceAnswer, FenceRunner } from "./power/fence_runner.ts";
import { InstanceWatch } from "./power/instance_watch.ts";
import type { ClusterMark } from "./votes/cluster_mark.ts";
import { TieBreakers } from "./votes/tie_breakers.ts";
import { WitnessRunner } from "./votes/witness_runner.ts";
import { WriteProbe } from "./votes/write_probe.ts";

/** The parts of the agent that the arbiters use. */
interface ArbiterPorts {
  contexts: Contexts;
  clock: Pick<Clock, "nowMs">;
  isolation: Isolation;
  marks: ClusterMark;
  /** Returns the timing that the cluster uses now. */
  timing(): Timing;
  lastHeard(server: string): LastHeard | undefined;
  isOverloaded(): boolean;
  handle(event: Event): void;
  record(reasons: readonly Reason[]): void;
}

/** Tie-breakers, witness and fence of one agent. */
export class Arbiters {
  readonly tieBreakers: TieBreakers;
  readonly witness: WitnessRunner | undefined;
  readonly writeProbe: WriteProbe | undefined;
  readonly fencing: FenceRunner;
  readonly instances: InstanceWatch | undefined;
  readonly #stop = new AbortController();
  #watching: Promise<unknown> | undefined;

  constructor(
    parts: { config: ClusterConfig; server: string; noPower?: boolean },
    { contexts, clock, isolation, marks, timing, lastHeard, isOverloaded, handle, record }: ArbiterPorts,
  ) {
    const { config, server, noPower } = parts;
    const servers = config.servers.map(({ name }) => name);
    const others = servers.filter((name) => name !== server);
    this.tieBreakers = new TieBreakers(
      config,
      contexts,
      {
        answer(startedMs, reached, message) {
          // A real network isolation would have blocked a probe that was sent at that time.
          const wasIsolated = isolation.since(startedMs);
          const text = wasIsolated ? "a failover drill has cut the local server off from the cluster" : message;
          handle({ type: "tie-breaker", startedMs, reached: reached && !wasIsolated, message: text });
        },
        record,
      },
      () => clock.nowMs(),
      () => timing().intervalMs,
    );
    this.witness = config.witness &&
      new WitnessRunner(config.witness, config.cluster, servers, contexts, handle, isolation.now, marks, isOverloaded);
    const { witness } = this;
    this.writeProbe = witness && new WriteProbe({
      config: () => parts.config,
      contexts,
      isReached: () => witness.state.reached === true,
      isVoteDenied: () => witness.isWriteDenied,
      signal: this.#stop.signal,
    });
    const fenced = (answer: FenceAnswer) => handle({ type: "fenced", ...answer });
    // Right after an isolation every peer still looks unreachable, so fencing could hit a healthy server.
    const wasRecentlyIsolated = () => isolation.since(clock.nowMs() - timing().detectionMs);
    this.fencing = new FenceRunner(config.fence, others, contexts, { fenced, record }, noPower, wasRecentlyIsolated);
    const ports = { contexts, lastHeard, isolated: isolation.now, handle };
    this.instances = config.aws.watchInstances && new InstanceWatch(others, ports);
  }

  /** The arbiters' latest responses, for the status. */
  get view() {
    return {
      tieBreakers: this.tieBreakers.states,
      fence: this.fencing.state,
      witness: this.witness?.state ?? null,
      instances: this.instances?.view ?? null,
    };
  }

  /** Applies the servers, the fence and the witness of a new configuration. */
  change({ servers: all, fence, witness }: ClusterConfig, server: string): void {
    const servers = all.map(({ name }) => name);
    const others = servers.filter((name) => name !== server);
    if (witness) this.witness?.change(witness, servers);
    this.fencing.change(fence, others);
    if (this.instances) this.instances.others = others;
  }

  /** Starts polling. Resolves with the reason if the witness could not be prepared. */
  start(): Promise<Unprepared | undefined> {
    this.tieBreakers.start();
    this.fencing.start();
    this.#watching = Promise.all([this.instances?.run(this.#stop.signal), this.writeProbe?.run()]);
    return this.witness?.prepare() ?? Promise.resolve(undefined);
  }

  /** Aborts all requests. Resolves when they have ended. */
  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await Promise.all([this.tieBreakers.close(), this.witness?.close(), this.fencing.close(), this.#watching]);
  }
}
