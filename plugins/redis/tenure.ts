/** This agent's record of the local Redis's promotions, shared by the resource and its monitor. */
import type { PluginContext, RememberedLists } from "../../core/plugin/contract.ts";
import { ClientCache } from "../lib/aws_store_options.ts";
import type { Send } from "./client.ts";
import type { FormerCopy } from "./data_rules.ts";
import type { LoginOptions } from "./options.ts";
import { type State, writeStamp } from "./state.ts";

/** Rare enough for an idle Redis not to reach its default snapshot rule of 100 changes in 5 minutes. */
const IDLE_STAMP_INTERVAL_MS = 5_000;

const TENURES = new ClientCache<Tenure>();

export function tenureOf({ memory, remembered, server, options: { host, port } }: PluginContext<LoginOptions>): Tenure {
  const key = `redis ${host} ${port}`;
  return TENURES.of(memory, key, () => new Tenure(key, server, remembered));
}

export class Tenure {
  /** The latest stamp that this agent has written. */
  stampMs = 0;
  #stamped = { changes: -1, atMs: -Infinity };
  #runId: string | undefined;

  constructor(
    private readonly key: string,
    private readonly server: string,
    private readonly remembered: RememberedLists | undefined,
  ) {
    this.#runId = remembered?.get(key)[0];
  }

  /** The Redis process that Baton has promoted, until it is seen demoted or gone. It survives a restart of the agent. */
  get runId(): string | undefined {
    return this.#runId;
  }

  set runId(runId: string | undefined) {
    this.#runId = runId;
    this.remembered?.set(this.key, runId === undefined ? [] : [runId]);
  }

  /** The copy that a promotion must not rank below. It survives a restart of the agent. */
  get former(): FormerCopy | undefined {
    const [server, history = "", stampMs, offset, hasKeys] = this.remembered?.get(`${this.key} former`) ?? [];
    if (server === undefined) return undefined;
    return { server, history, stampMs: Number(stampMs), offset: Number(offset), hasKeys: hasKeys === "true" };
  }

  set former(former: FormerCopy | undefined) {
    const fields = former ? [former.server, former.history, former.stampMs, former.offset, former.hasKeys] : [];
    this.remembered?.set(`${this.key} former`, fields.map(String));
  }

  isStampDue({ changes, stampMs }: State): boolean {
    return stampMs === 0 || changes !== this.#stamped.changes ||
      performance.now() - this.#stamped.atMs >= IDLE_STAMP_INTERVAL_MS;
  }

  async stamp(send: Send, { changes, stampMs }: State, afterMs = 0): Promise<void> {
    this.stampMs = await writeStamp(send, this.server, Math.max(stampMs, this.stampMs, afterMs));
    this.#stamped = { changes: changes + 1, atMs: performance.now() };
  }
}
