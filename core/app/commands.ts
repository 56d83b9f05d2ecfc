/**
 * The list of `baton` commands, grouped by task as in `baton help`. Each command is loaded on first use: an agent runs
 * for months and keeps everything it has loaded in memory, and a command that only queries an agent starts faster
 * without the agent's code.
 *
 * @module
 */
import { FEATURES } from "../features/registry.ts";
import { OPERATIONS } from "../operations/table.ts";
import type { ListedCommand, Task, TaskName } from "../cli/command.ts";
import { runFlag } from "./flags.ts";

/** The commands that belong to no feature. */
const CORE_TASKS: Readonly<Record<TaskName, Task>> = {
  "see": {
    title: "Inspect the cluster",
    commands: [
      {
        name: "status",
        summary: "show the cluster's status, problems and remedies",
        load: async () => (await import("../cli/status.ts")).status,
      },
      {
        name: "health",
        summary: "print a one-line health check for monitoring",
        load: async () => (await import("../cli/health.ts")).health,
      },
      {
        name: "explain",
        summary: "explain an error code, or the state of a group",
        load: async () => (await import("../cli/explain.ts")).explain,
      },
      {
        name: "debug",
        summary: "dump the internal state of the local agent",
        load: async () => (await import("../cli/debug.ts")).debug,
      },
    ],
  },
  "operate": {
    title: "Operate groups, servers and monitors",
    commands: Object.entries(OPERATIONS).flatMap(([name, { command, summary }]) =>
      command === undefined ? [] : {
        name,
        summary: command.summary ?? summary,
        load: async () => (await import("../cli/operations/command.ts")).commandOf(name, runFlag),
      }
    ),
  },
  "set up": {
    title: "Set up and reconfigure a cluster",
    commands: [
      {
        name: "run",
        summary: "run this server's agent in the foreground",
        load: async () => (await import("./run.ts")).run,
      },
      {
        name: "check",
        summary: "validate cluster.yaml, or run preflight checks",
        load: async () => (await import("../cli/check.ts")).checkCommand(runFlag),
      },
      {
        name: "key",
        summary: "create or rotate the cluster key",
        load: async () => (await import("../cli/key.ts")).key,
      },
      {
        name: "token",
        summary: "create or rotate an API token",
        load: async () => (await import("../cli/token.ts")).token,
      },
    ],
  },
  "extend": {
    title: "Extend Baton, and get help",
    commands: [
      {
        name: "schema",
        summary: "print the schema of cluster.yaml or of the HTTP API",
        load: async () => (await import("./schema.ts")).schema,
      },
      {
        name: "completion",
        summary: "print a shell completion script",
        load: async () => (await import("../cli/completion/completion.ts")).completion,
      },
      {
        name: "version",
        summary: "print the version",
        load: async () => (await import("../cli/version.ts")).version,
      },
      {
        name: "help",
        summary: "show help for a command or a resource or monitor type",
        load: async () => (await import("../cli/help.ts")).helpCommand(TASKS),
      },
    ],
  },
};

/** All commands, including those of features, in the order of `baton help`. */
export const TASKS: readonly Task[] = Object.entries(CORE_TASKS).map(([name, { title, commands }]) => {
  const featureCommands = FEATURES.flatMap(({ commands = [] }) => commands).filter(({ task }) => task === name);
  const withPredecessors = (one: ListedCommand): ListedCommand[] => [
    ...featureCommands.filter(({ before }) => before === one.name).flatMap(withPredecessors),
    one,
  ];
  const last = featureCommands.filter(({ before }) =>
    ![...commands, ...featureCommands].some(({ name }) => name === before)
  );
  return { title, commands: [...commands, ...last].flatMap(withPredecessors) };
});

/** All commands as a flat list. */
export const COMMANDS: readonly ListedCommand[] = TASKS.flatMap(({ commands }) => commands);
