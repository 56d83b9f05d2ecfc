import type { AgentApi } from "../agent/extension.ts";
import type { AgentView } from "../agent/agent.ts";
import type { Journal } from "../agent/journal.ts";
import type { Operations, Statuses } from "../agent/operations.ts";
import type { Layout } from "../status/layout.ts";

/** The part of the agent that the endpoint needs. */
export interface StatusSource extends AgentApi {
  readonly journal: Pick<Journal, "record" | "recent" | "onLine">;
  view(): AgentView;
  layout(): Layout;
  /** Carries out requests of operators, here or on other servers. */
  readonly operations: Pick<Operations, "carryOut" | "rehearse"> & { readonly statuses: Pick<Statuses, "read"> };
  /** Returns everything that its engine remembers, as plain data. */
  engineState(): unknown;
}
