/**
 * The interface through which a feature declares its commands, routes and agent extension. Declarations must be small,
 * because every command loads all of them; anything large is imported on first use.
 *
 * @module
 */
import type { AgentExit } from "../agent/exit.ts";
import type { AgentParts, ExtensionFactory } from "../agent/extension.ts";
import type { ListedCommand, TaskName } from "../cli/command.ts";
import type { Options } from "../cli/options.ts";
import type { ClusterConfig } from "../config/config.ts";
import type { ConfigSource } from "../config/load.ts";
import type { HttpFeature } from "../http/feature.ts";

/** A feature: the default export of `NAME/feature.ts`, with one line in `mod.ts`. */
export interface Feature extends HttpFeature {
  /** `before`: the command that follows it in `baton help`. By default it comes last in its section (`task`). */
  commands?: readonly (ListedCommand & { task: TaskName; before?: string })[];
  /** Flags that hand a core CLI command over to this feature, such as `check --here`. */
  flags?: Readonly<Record<string, (options: Options) => Promise<number>>>;
  /** Internal commands that only programs call, by name. Each returns its exit status. */
  hidden?: Readonly<Record<string, (args: string[]) => Promise<number>>>;
  /** Creates the feature's extension of a running agent. */
  agent?: ExtensionFactory;
  /** Returns the function that starts each agent of a `baton run` process. Only one feature may provide it. */
  launcher?(): Promise<Launch>;
}

/**
 * Starts an agent for the `cluster.yaml` at `path` by calling `run`, possibly several times. `stop` aborts when the
 * process gets a stop signal.
 */
export type Launch = <Result>(
  path: string,
  run: (attempt: Attempt) => Promise<Result>,
  stop: AbortSignal,
  /** The name of this server, if it was specified. */
  server?: string,
) => Promise<Result>;

/** The options of one attempt to start an agent. */
export interface Attempt {
  /** The configuration to load. If absent, the agent reads `cluster.yaml` itself. */
  source?: ConfigSource;
  /** Returns the configuration to run. */
  adjust?(config: ClusterConfig): ClusterConfig;
  /** Additional dependencies for the agent. */
  parts?: Partial<AgentParts>;
  /**
   * Called before the agent starts, with the addresses of this machine. Calls `waits` if it may take long. Returns true
   * if it has fetched a different configuration.
   */
  fetchConfig?(
    parts: Pick<AgentParts, "config" | "server" | "keys">,
    addresses: readonly string[],
    waits: () => void,
  ): Promise<boolean>;
  /** Called once the agent runs. */
  started?(ended: Promise<AgentExit>): Promise<void>;
}
