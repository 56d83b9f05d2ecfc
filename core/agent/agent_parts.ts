import type { ClusterConfig } from "../config/config.ts";
import type { DropIns } from "../drop_ins/drop_ins.ts";
import type { Os } from "../os/os.ts";
import type { PluginLog } from "../plugin/contract.ts";
import type { Rejected } from "../features/apply/trial.ts";
import type { Handler } from "./channel/question.ts";
import { type AgentExitStatus, EXIT_STATUS } from "./exit_status.ts";
import type { JournalListener } from "./journal.ts";
import type { KeyRing } from "./keys/key_ring.ts";

/**
 * Reads and checks a `cluster.yaml`; throws a `ConfigError`. With `to run`, the drop-ins live as long as the agent
 * does; otherwise they can't be called. With `staged`, those that came with the file go first.
 */
export type LoadConfig = (path: string, what?: "to run" | "staged") => Promise<ClusterConfig>;

/** The parts of an agent. */
export interface AgentParts {
  config: ClusterConfig;
  /** The name of this server. */
  server: string;
  /** The version of Baton, which the other servers are told. */
  version?: string;
  keys: KeyRing;
  os: Os;
  /** The agent only reports what would end a machine, this one or another. */
  noPower?: boolean;
  /** Gets every line of the journal as it is written. */
  onJournal: JournalListener;
  log: (name: string) => PluginLog;
  /** The processes of the drop-ins, which end with the agent. Absent if the configuration was read without them. */
  dropIns?: Pick<DropIns, "report" | "watch" | "renew" | "states" | "close">;
  /** Checks a `cluster.yaml` as this program does at its start. If absent, the agent takes up no new file. */
  load?: LoadConfig;
  /** Answer further questions of other servers. */
  handlers?: readonly Handler[];
  /** Tells others of a final action before it ends the agent. It is abandoned when its time is over (`ending.ts`). */
  farewell?: () => Promise<void>;
  /** Set if no agent could start with the file on disk; `config` is then the one before it. */
  rejected?: Rejected | undefined;
}

/** The end of an agent. */
export interface Ended {
  status: AgentExitStatus;
  /** Something may still be up. The dead man's switches take it down once the process has ended. */
  left?: true;
  reason: string;
  /** The agent left in order to start again with the file that is on disk now. */
  again?: true;
}

/** Returns true if nothing is up any more and nobody has to hurry. */
export function inOrder({ status, left }: Ended): boolean {
  return status !== EXIT_STATUS.forced && !left;
}
