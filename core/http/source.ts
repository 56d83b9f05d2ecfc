import type { AgentApi } from "../agent/extension.ts";
import type { AgentView } from "../agent/agent.ts";
import type { Journal } from "../agent/journal.ts";
import type { Operations, StatusCollector } from "../agent/operations.ts";
import type { Layout } from "../status/layout.ts";

/** The part of the agent that the HTTP API needs. */
export interface StatusSource extends AgentApi {
  readonly journal: Pick<Journal, "record" | "recent" | "onLine">;
  view(): AgentView;
  layout(): Layout;
  /** Executes operators' requests, here or on other servers. `rehearse` is a dry run. */
  readonly operations: Pick<Operations, "execute" | "dryRun"> & { readonly statuses: Pick<StatusCollector, "read"> };
  /** Returns the complete state of the agent's engine, as plain data. */
  engineState(): unknown;
}
