/** A request to apply a new configuration (the text of a `cluster.yaml`) to all servers. */
import type { FailedChange } from "../../cluster/reasons/configuration.ts";
import type { DropInFiles } from "./drop_in_files.ts";
export interface ApplyRequest {
  text: string;
  /** Servers that are down. They fetch the configuration when they return. */
  without: readonly string[];
  /** Servers that the operator declares permanently down. Default: none. */
  gone?: readonly string[];
  /** The files of the drop-in plugins that the configuration uses. If omitted, the servers already have them. */
  dropIns?: DropInFiles | undefined;
  /** Only decides whether the configuration would be accepted. */
  dryRun?: boolean;
  /** Allows the apply to interrupt running groups, by moving them or by restarting their agents. */
  mayMove: boolean;
  by: string;
  /** Treats the mistakes that the pre-commit test (`pretest.ts`) finds as warnings. */
  force?: boolean;
  /**
   * True for an automatic rollback: an agent or a group could not start with the committed configuration. In the case
   * of a group, `undoes` is its failed start.
   */
  back?: boolean;
  undoes?: FailedChange;
  /** Set if all agents were restarted with the same edit (`presented.ts`): the digest of its shared settings. */
  presented?: string;
  /**
   * This server's generation when the configuration was read. If set, the request is refused at any other generation,
   * and a configuration that all servers already have is not applied again.
   */
  ifChangedSince?: number;
}
