/**
 * The declaration of a feature. It is small, because every command loads all of them: whatever is large is loaded when
 * it is used.
 *
 * @module
 */
import type { Ended } from "../agent/ending.ts";
import type { AgentParts, Extend } from "../agent/extension.ts";
import type { ListedCommand, TaskName } from "../cli/command.ts";
import type { Options } from "../cli/options.ts";
import type { ClusterConfig } from "../config/config.ts";
import type { ConfigSource } from "../config/load.ts";
import type { HttpFeature } from "../http/feature.ts";

/** A feature: the default export of `NAME/feature.ts`, with one line in `mod.ts`. */
export interface Feature extends HttpFeature {
  /** `before`: the command that follows it in `baton help`; left out, it comes last in its task. */
  commands?: readonly (ListedCommand & { task: TaskName; before?: string })[];
  /** Flags with which a command of the frame becomes this feature's, such as `check --here`. */
  flags?: Readonly<Record<string, (options: Options) => Promise<number>>>;
  /** Commands that only programs type, by their names. Each returns its exit status. */
  hidden?: Readonly<Record<string, (args: string[]) => Promise<number>>>;
  /** Its part of a running agent. */
  agent?: Extend;
  /** Returns its part in `baton run`, for all agents of one process. Only one feature can have it. */
  launcher?(): Promise<Launch>;
}

/** Lets `run` run an agent for the file at `path`, perhaps at a later attempt. `stop` aborts with a signal. */
export type Launch = <Result>(
  path: string,
  run: (attempt: Attempt) => Promise<Result>,
  stop: AbortSignal,
  /** The name of this server, if it was specified. */
  server?: string,
) => Promise<Result>;

/** The circumstances of one start. */
export interface Attempt {
  /** Absent: the agent reads the file itself. */
  source?: ConfigSource;
  /** Returns the configuration to run. */
  adjust?(config: ClusterConfig): ClusterConfig;
  /** More parts for the agent. */
  parts?: Partial<AgentParts>;
  /**
   * Runs before the agent, with the addresses of this machine. Calls `waits` if that may take long. Returns true if it
   * has brought another file.
   */
  fetchesFile?(
    parts: Pick<AgentParts, "config" | "server" | "keys">,
    addresses: readonly string[],
    waits: () => void,
  ): Promise<boolean>;
  /** The agent runs. */
  started?(ended: Promise<Ended>): Promise<void>;
}
