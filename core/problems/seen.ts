/**
 * The cluster as one server sees it, as far as problems follow from it. The agent's view (`GET /api/v1/status`) has
 * this form. Only the view of the engine is always there: a simulated server has nothing else.
 *
 * @module
 */
import type { FileWait } from "../cluster/reasons/file.ts";
import type { HistoryTrouble } from "../cluster/reasons/happening.ts";
import type { Said } from "../cluster/reasons/kinds.ts";
import type { Trouble } from "../cluster/protocol/trouble.ts";
import type { View } from "../cluster/view.ts";
import type { Instance } from "./problem.ts";

/** The cluster as one server sees it. */
export interface Seen {
  view: View;
  /** The troubles that this server has found, and those that it hears of. */
  troubles?: readonly (Trouble & { server: string })[];
  /** The paths of the interconnect to the other servers. `down`: nothing has arrived for many heartbeats. */
  paths?: readonly { server: string; path: number; address: string; silentMs: number | null; down?: boolean }[];
  tieBreakers?: readonly { name: string; reached: boolean | null; message: string }[];
  witness?: { name: string; reached: boolean | null; message: string } | null;
  /** Whether the other servers could be stopped. */
  fence?: {
    type: string;
    targets: readonly { target: string; ready: string | null; code: number | null; message: string }[];
  } | null;
  /** EC2's word on the instances of the other servers. */
  instances?: { failure: Said | null; servers: readonly (Instance & { server: string })[] } | null;
  /** The results of the latest preflights. */
  preflight?: {
    own: { version: string; findings: readonly Finding[] } | null;
    peers: Readonly<Record<string, { version: string }>>;
    readiness: readonly { group: string; server: string; ready: boolean | null; message: string }[];
  };
  /** The files of the servers; null if the agent takes up no new ones. */
  file?: (FileSeen & { waits: FileWait | null; others: readonly (FileSeen & { server: string })[] }) | null;
  keys?: { accepted: number; waiting: string[] };
  dropIns?: readonly { type: string; outdated: string | null }[];
  noPower?: { withheld: readonly { text: string }[] } | null;
  stateFolder?: string | null;
  /** Why the history is not written; null while it is. */
  history?: HistoryTrouble | null;
  /** How long each problem has lasted, by its key (`keyOf`), in milliseconds. */
  lasting?: { problems: Readonly<Record<string, number>> };
}

interface Finding {
  status: string;
  /** The number for `baton explain`. */
  code: number | null;
  subject: string;
  message: string;
}

interface FileSeen {
  generation: number;
  digest: string;
  running: string;
  dropIns?: Readonly<Record<string, string>>;
}
