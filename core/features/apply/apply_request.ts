/** A request to apply a file. */
import type { FailedChange } from "../../cluster/reasons/file.ts";
import type { DropInFiles } from "./drop_in_files.ts";
export interface ApplyRequest {
  text: string;
  /** Dead servers, which get the file when they return. */
  without: readonly string[];
  /** Servers whose machines never return, by the word of the operator. Left out: there are none. */
  gone?: readonly string[];
  /** The files of the drop-ins that it names. Left out: the servers have them. */
  dropIns?: DropInFiles | undefined;
  /** Only the decision is wanted. */
  dryRun?: boolean;
  /** Agents that carry groups may start again. */
  mayMove: boolean;
  by: string;
  /** Mistakes that the test before the commit finds are only warnings. */
  force?: boolean;
  /** Rolls back to the file before, because a server or a group could not start with the one that is in place. */
  back?: boolean;
  undoes?: FailedChange;
  /** The digest of the shared settings with which all servers have started. */
  presented?: string;
  /** The generation that this server had when the file was read. With it, a file that all servers have is not applied. */
  ifChangedSince?: number;
}
