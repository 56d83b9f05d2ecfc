/**
 * Polls EC2 for the state of the instances that the other servers name in their heartbeats (`aws.watchInstances`).
 * Every state is shown in the status. The engine gets only `terminated`, because no other state proves that a server is
 * gone (`core/cluster/stopping/termination.ts`).
 *
 * @module
 */
import type { InstanceStatus } from "../../aws/ec2.ts";
import { bounded, elapsed } from "../../base/deadline.ts";
import type { Event } from "../../cluster/events.ts";
import type { LastHeard } from "../../cluster/queries.ts";
import type { ReportedFailure } from "../../cluster/reasons/kinds.ts";
import type { Contexts } from "../contexts.ts";
import { failureDetailsOf } from "../fault_text.ts";
import { INSTANCE_ID } from "../schemas.ts";

/** The latest response from EC2. */
export interface InstancesView {
  /** The failure of the latest request to EC2; null if it succeeded, or if none was sent yet. */
  failure: ReportedFailure | null;
  servers: (InstanceStatus & {
    /** The name of another server. */
    server: string;
  })[];
}

/** The parts of the agent that the watch uses. */
export interface InstanceWatchPorts {
  contexts: Pick<Contexts, "of" | "imds">;
  lastHeard(server: string): LastHeard | undefined;
  /** Returns whether a drill isolates this server. */
  isolated(): boolean;
  handle(event: Event): void;
}

/**
 * The bounds of the polling interval. While a server is unreachable, the interval is a quarter of the time since its
 * last heartbeat. So changes are noticed soon, and a server that has long been gone costs no more calls than a healthy
 * one.
 */
const POLL_INTERVALS = { shortestMs: 1_000, longestMs: 30_000 };
/** The timeout of one poll. */
const POLL_TIMEOUT_MS = 20_000;

/** The watch of one agent. */
export class InstanceWatch {
  /** The instance of this server; undefined until the metadata service has named it. */
  own: string | undefined;
  view: InstancesView = { failure: null, servers: [] };

  constructor(
    public others: readonly string[],
    private readonly ports: InstanceWatchPorts,
    private readonly intervals = POLL_INTERVALS,
  ) {}

  /** Watches until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    let [polledMs, polledKey] = [-Infinity, ""];
    do {
      const known = this.#knownInstances();
      const key = known.map(({ instance, silentMs }) => `${instance} ${silentMs === null}`).join();
      const intervalMs = Math.min(this.intervals.longestMs, ...known.map(({ silentMs }) => (silentMs ?? Infinity) / 4));
      if (this.ports.isolated() || (key === polledKey && performance.now() - polledMs < intervalMs)) continue;
      try {
        this.view = {
          failure: null,
          servers: await bounded(signal, POLL_TIMEOUT_MS, (within) => this.#poll(known, within)),
        };
      } catch (thrown) {
        this.view = { failure: failureDetailsOf(thrown), servers: [] };
      }
      [polledMs, polledKey] = [performance.now(), key];
    } while (await elapsed(this.intervals.shortestMs, signal));
  }

  #knownInstances(): (LastHeard & { server: string; instance: string })[] {
    return this.others.flatMap((server) => {
      const last = this.ports.lastHeard(server);
      return last?.instance === undefined ? [] : [{ ...last, server, instance: last.instance }];
    });
  }

  async #poll(known: readonly (LastHeard & { server: string; instance: string })[], signal: AbortSignal) {
    const { contexts, handle } = this.ports;
    if (this.own === undefined) {
      const id = await contexts.imds.instanceId({ signal });
      // The other servers would reject every heartbeat that contains a malformed ID.
      if (!INSTANCE_ID.test(id)) throw new Error("the instance metadata service did not return a valid instance ID");
      this.own = id;
    }
    if (known.length === 0) return [];
    const ec2 = await contexts.of({ name: "instances", options: new Map() }, signal).ec2();
    const statuses = await ec2.instanceStatuses([...new Set(known.map(({ instance }) => instance))], { signal });
    signal.throwIfAborted();
    return known.flatMap(({ server, incarnation, instance }) => {
      const status = statuses.find(({ id }) => id === instance);
      if (status?.state === "terminated") {
        handle({ type: "terminated", server, incarnation, instance });
      }
      return status ? [{ ...status, server }] : [];
    });
  }
}
