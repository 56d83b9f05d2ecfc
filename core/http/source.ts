import type { ApplyRequest } from "../features/apply/apply_request.ts";
import type { AgentView } from "../agent/agent.ts";
import type { ApplyOutcome } from "../features/apply/coordinator.ts";
import type { JoinedHistory, JoinedQuery } from "../features/history/joined_history.ts";
import type { FoundStory, WantedStory } from "../features/history/find_story.ts";
import type { Journal } from "../agent/journal.ts";
import type { Drills } from "../features/drill/drills.ts";
import type { Operations } from "../agent/operations.ts";
import type { Statuses } from "../agent/statuses.ts";
import type { PreflightState } from "../features/preflight/runner.ts";
import type { Foreseen, WhatIf } from "../features/whatif/question.ts";

/** The places of the servers, as `cluster.yaml` has them. */
export interface Layout {
  /** `host`: its first address. `console`: the URL for other machines; null if there is none. */
  servers: { name: string; host: string; zone: string | null; console: string | null }[];
  statusPort: number;
}

/** The options of `baton mirror recover`. */
export interface MirrorRecovery {
  group: string;
  discard: string | undefined;
  snapshot: boolean;
  dryRun: boolean;
  /** Who asks for it. */
  by: string;
}

/** The part of the agent that the endpoint needs. */
export interface StatusSource {
  readonly journal: Pick<Journal, "record" | "recent" | "onLine">;
  view(): AgentView;
  layout(): Layout;
  /** Carries out requests of operators, here or on other servers. */
  readonly operations: Pick<Operations, "carryOut" | "rehearse"> & { readonly statuses: Pick<Statuses, "read"> };
  /** Rehearses failovers. */
  readonly drills: Pick<Drills, "begin" | "end">;
  /** Returns everything that its engine remembers, as plain data. */
  engineState(): unknown;
  /** The records of this server and others. */
  readonly history: {
    read(query: JoinedQuery): Promise<JoinedHistory>;
    why(wanted: WantedStory): Promise<FoundStory>;
  };
  /** Simulates faults in the cluster as it is now. */
  whatIf(question: WhatIf): Promise<Foreseen>;
  /** Recovers the copy of this server. Returns what was done, or would be. */
  recoverMirror(recovery: MirrorRecovery): Promise<string>;
  /** Applies a file to all servers. Rejects with an `ApplyRefused`, whose message is a sentence. */
  apply(request: ApplyRequest): Promise<ApplyOutcome>;
  /** Checks whether this server, or all servers, could take their groups. */
  preflight(all: boolean): Promise<PreflightState>;
}
