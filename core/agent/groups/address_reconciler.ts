/**
 * The agent's side of cloud addresses (`core/cluster/groups/cloud_addresses.ts`). It passes the plugins' news to the
 * engine, executes the command `reconcile`, and keeps the engine's hints across restarts.
 *
 * @module
 */
import { soon } from "../../base/callbacks.ts";
import { bounded } from "../../base/deadline.ts";
import type { Engine } from "../../cluster/engine.ts";
import type { AddressNews, Command, Event } from "../../cluster/events.ts";
import type { GroupState } from "../../cluster/groups/group_state.ts";
import type { ClusterConfig, ResourceConfig } from "../../config/config.ts";
import { type CloudAddress, gotNoAnswer } from "../../plugin/cloud_address.ts";
import type { Contexts } from "../contexts.ts";
import { failureDetailsOf } from "../fault_text.ts";
import type { Watcher } from "../watchers/watcher.ts";
import type { GroupOrders } from "./group_orders.ts";

/** Only bounds a read; its calls time out sooner. */
const READ_TIMEOUT_MS = 60_000;
/** The timeout of a repair, and so the longest time that a planned stop waits for one. */
const REPAIR_TIMEOUT_MS = 5_000;

/** The parts of the agent that the reconciler uses. */
export interface AddressReconcilerParts {
  config(): Pick<ClusterConfig, "groups">;
  engine: Pick<Engine, "queries" | "state">;
  contexts: Contexts;
  orders: ReadonlyMap<string, Pick<GroupOrders, "repair">>;
  handle(event: Event): void;
  signal: AbortSignal;
}

/** The cloud addresses of one agent. */
export class AddressReconciler implements Watcher {
  /** The definition to which the hint of each resource applies. With other options, it is another address. */
  readonly #definitions = new Map<string, string>();
  /** The hints as they are stored. */
  readonly #stored = new Map<string, number | null>();
  #config: unknown;

  constructor(private readonly parts: AddressReconcilerParts) {}

  /** Gives the stored hints to the engine. Call it before the first startup cleanup. */
  recall(): void {
    for (const resource of this.#resources()) {
      const [epoch = "", definition] = this.parts.contexts.remembered.get(keyOf(resource.name));
      if (!/^\d{1,15}$/.test(epoch) || definition !== this.#definitionOf(resource)) continue;
      this.#send(resource, { kind: "remembered", epoch: Number(epoch) });
    }
  }

  /** Stores the hints that have changed, and drops those of addresses with a new definition. */
  stepped(): void {
    const { engine, contexts: { remembered }, config } = this.parts;
    if (config() !== this.#config) this.#followConfiguration();
    for (const [name, { hereEpoch }] of engine.state().cloudAddresses) {
      const definition = this.#definitions.get(name);
      if (hereEpoch === undefined || hereEpoch === this.#stored.get(name) || definition === undefined) continue;
      this.#stored.set(name, hereEpoch);
      remembered.set(keyOf(name), hereEpoch === null ? [] : [String(hereEpoch), definition]);
    }
  }

  /** Returns the link for the plugin of a resource; undefined if that is no cloud address. */
  addressOf(resource: ResourceConfig): CloudAddress | undefined {
    const { name, plugin } = resource, { engine, contexts } = this.parts;
    if (!plugin.leadsHere) return undefined;
    const isSameAddress = (): boolean => this.#definitions.get(name) === this.#definitionOf(resource);
    return {
      get leadsHere() {
        return engine.queries.cloudAddress(name).leadsHere && isSameAddress();
      },
      get isHintOld() {
        const { cloudAddresses, groups } = engine.state();
        return cloudAddresses.get(name)?.hereEpoch !== groups.find((one) => one.name === resource.group)?.epoch;
      },
      get isSilent() {
        return engine.queries.cloudAddress(name).isSilent;
      },
      report: (kind) => this.#send(resource, { kind }),
      ready: () => void contexts.changing(resource.group, name),
      failed: (thrown) =>
        this.#send(
          resource,
          gotNoAnswer(thrown) ? { kind: "unanswered", failure: failureDetailsOf(thrown) } : { kind: "refused" },
        ),
      probe: async (signal) => await plugin.probeCloud?.(contexts.preflight(resource, false, signal)),
    };
  }

  /** Executes the command. Never rejects. */
  async reconcile({ group, resource: name }: Extract<Command, { do: "reconcile" }>): Promise<void> {
    const { contexts, engine, orders, signal, handle } = this.parts;
    const resource = this.#resources().find((one) => one.name === name);
    const groupState = (): GroupState | undefined => engine.state().groups.find((one) => one.name === group);
    const tenure = (): string => {
      const { epoch, phase, sinceMs } = groupState() ?? {};
      return `${epoch} ${phase} ${sinceMs}`;
    };
    if (resource) {
      const address = this.addressOf(resource)!, before = tenure();
      const read = (within: AbortSignal): Promise<boolean> => resource.plugin.leadsHere!(contexts.of(resource, within));
      const result = await bounded(signal, READ_TIMEOUT_MS, read).catch((thrown: unknown) => ({ thrown }));
      // A read that overlaps with a stop or a start may be outdated.
      if (!signal.aborted && tenure() === before) {
        if (typeof result === "boolean") address.report(result ? "confirmed" : "elsewhere");
        else address.failed(result.thrown);
        // A hint from an earlier epoch may be wrong, and AWS may accept changes although it answers no read.
        const isDue = address.isHintOld || !address.leadsHere;
        // The plugin reports the outcome of its repair.
        if (result !== true && isDue) await orders.get(group)?.repair(name, REPAIR_TIMEOUT_MS).catch(() => {});
      }
    }
    if (!signal.aborted) handle({ type: "reconciled", group, resource: name });
  }

  #followConfiguration(): void {
    this.#config = this.parts.config();
    for (const resource of this.#resources()) {
      const definition = this.#definitionOf(resource);
      if (!this.#definitions.has(resource.name)) this.#definitions.set(resource.name, definition);
      soon("a changed address", () => {
        if (this.#definitions.get(resource.name) !== definition) this.#send(resource, { kind: "elsewhere" });
      });
    }
  }

  #send(resource: ResourceConfig, news: AddressNews): void {
    if (news.kind !== "unanswered" && news.kind !== "refused") {
      this.#definitions.set(resource.name, this.#definitionOf(resource));
    }
    this.parts.handle({ type: "address", group: resource.group, resource: resource.name, news });
  }

  #definitionOf({ type, options }: ResourceConfig): string {
    const { discovery, server } = this.parts.contexts;
    return JSON.stringify([type, discovery.fill(options, server)]);
  }

  #resources(): ResourceConfig[] {
    return this.parts.config().groups.flatMap(({ resources }) => resources)
      .filter(({ plugin, options }) => plugin.leadsHere && options.has(this.parts.contexts.server));
  }
}

function keyOf(resource: string): string {
  return `address ${resource}`;
}
