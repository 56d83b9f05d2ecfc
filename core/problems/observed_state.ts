/**
 * The input of problem detection: the parts of one server's status that problems are derived from. The agent's status
 * (`GET /api/v1/status`) satisfies this type. Only the engine's `view` is required, because a simulated server has
 * nothing else.
 *
 * @module
 */
import type { ReloadWait } from "../cluster/reasons/configuration.ts";
import type { HistoryTrouble } from "../cluster/reasons/journal_events.ts";
import type { ReportedFailure } from "../cluster/reasons/kinds.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import type { View } from "../cluster/view.ts";
import type { Instance } from "./problem.ts";

/** The cluster as one server sees it. */
export interface ObservedState {
  view: View;
  /** True to judge the standbys for a planned move, which the active server survives. */
  isSwitchover?: true;
  /** Faults of groups that only one server can observe: this server's, and those that the others report. */
  troubles?: readonly (Trouble & { server: string })[];
  /** The paths of the interconnect to the other servers. `down`: nothing has arrived for many heartbeats. */
  paths?: readonly { server: string; path: number; address: string; silentMs: number | null; down?: boolean }[];
  tieBreakers?: readonly { name: string; reached: boolean | null; message: string }[];
  witness?: { name: string; reached: boolean | null; message: string } | null;
  /** Whether the other servers could be fenced. */
  fence?: {
    type: string;
    targets: readonly { target: string; ready: string | null; code: number | null; message: string }[];
  } | null;
  /** EC2's reports about the instances of the other servers. */
  instances?: { failure: ReportedFailure | null; servers: readonly (Instance & { server: string })[] } | null;
  /** The results of the latest preflights. */
  preflight?: {
    own: { version: string; findings: readonly Finding[] } | null;
    peers: Readonly<Record<string, { version: string }>>;
    readiness: readonly { group: string; server: string; ready: boolean | null; message: string }[];
  };
  /** The configurations of the servers; null if the agent does not accept configuration changes. */
  file?:
    | (ObservedConfig & { waits: ReloadWait | null; others: readonly (ObservedConfig & { server: string })[] })
    | null;
  keys?: { accepted: number; waiting: string[] };
  dropIns?: readonly { type: string; outdated: string | null }[];
  noPower?: { withheld: readonly { text: string }[] } | null;
  stateFolder?: string | null;
  /** Why the history can't be written; null if it can. */
  history?: HistoryTrouble | null;
  /** How long each problem has lasted, by its key (`keyOf`), in milliseconds. */
  lasting?: { problems: Readonly<Record<string, number>> };
}

interface Finding {
  status: string;
  /** The numeric code for `baton explain`. */
  code: number | null;
  subject: string;
  message: string;
}

interface ObservedConfig {
  generation: number;
  digest: string;
  running: string;
  dropIns?: Readonly<Record<string, string>>;
}
