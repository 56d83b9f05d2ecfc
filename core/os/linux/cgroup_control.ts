/**
 * The interface to the cgroups of resources.
 *
 * @module
 */

/** The processes of single resources. Without root or cgroups of version 2, only their environment shows them. */
export interface Cgroups {
  /** Returns the processes of a mark, and those of them that are outside its cgroup: undefined if it can have none. */
  members(mark: string): Promise<{ all: string[]; outside: string[] | undefined }>;
  /** Asks the processes of a mark to end. */
  terminate(mark: string): Promise<void>;
  /** Returns the names of the logins in which something runs. */
  logins(): Promise<string[]>;
  /** Removes the empty cgroups of a group. Without a mark: all that agents of this machine have left. */
  removeEmpty(mark?: string): Promise<void>;
}
