/**
 * The commands of `baton`, by task. Each is loaded when it is used: an agent runs for months and keeps in memory what
 * it has loaded, and a command that only asks an agent starts faster without the code of one.
 *
 * @module
 */
import { FEATURES } from "../features/registry.ts";
import { OPERATIONS } from "../operations/table.ts";
import type { ListedCommand, Task, TaskName } from "./command.ts";

/** The commands of the frame itself. */
const OWN: Readonly<Record<TaskName, Task>> = {
  "see": {
    title: "See how the cluster is, and why",
    commands: [
      {
        name: "status",
        summary: "show how the cluster is, and what to do",
        load: async () => (await import("./status.ts")).status,
      },
      {
        name: "health",
        summary: "say in one line how the cluster is, for monitoring",
        load: async () => (await import("./health.ts")).health,
      },
      {
        name: "explain",
        summary: "explain a message or a group, and what to do",
        load: async () => (await import("./explain.ts")).explain,
      },
      {
        name: "debug",
        summary: "show all that the agent on this server decides by",
        load: async () => (await import("./debug.ts")).debug,
      },
    ],
  },
  "operate": {
    title: "Operate groups, servers and monitors",
    commands: Object.entries(OPERATIONS).flatMap(([name, { command, summary }]) =>
      command === undefined ? [] : {
        name,
        summary: command.summary ?? summary,
        load: async () => (await import("./operations/command.ts")).commandOf(name),
      }
    ),
  },
  "set up": {
    title: "Set up and change a cluster",
    commands: [
      {
        name: "run",
        summary: "run the agent of this server in the foreground",
        load: async () => (await import("./run.ts")).run,
      },
      {
        name: "check",
        summary: "check cluster.yaml, this server, or all servers",
        load: async () => (await import("./check.ts")).check,
      },
      {
        name: "key",
        summary: "create the key of the cluster, or replace it",
        load: async () => (await import("./key.ts")).key,
      },
      {
        name: "token",
        summary: "create or replace a token for the API",
        load: async () => (await import("./token.ts")).token,
      },
    ],
  },
  "extend": {
    title: "Extend Baton, and get help",
    commands: [
      {
        name: "schema",
        summary: "print the JSON Schema of cluster.yaml, or the API",
        load: async () => (await import("./schema.ts")).schema,
      },
      {
        name: "completion",
        summary: "let your shell complete commands, groups and servers",
        load: async () => (await import("./completion/completion.ts")).completion,
      },
      {
        name: "version",
        summary: "print the version",
        load: async () => (await import("./version.ts")).version,
      },
      {
        name: "help",
        summary: "explain a command or a type of cluster.yaml",
        load: async () => (await import("./help.ts")).helpCommand(TASKS),
      },
    ],
  },
};

/** All commands, in the order of `baton help`. */
export const TASKS: readonly Task[] = Object.entries(OWN).map(([name, { title, commands }]) => {
  const brought = FEATURES.flatMap(({ commands = [] }) => commands).filter(({ task }) => task === name);
  const placed = (one: ListedCommand): ListedCommand[] => [
    ...brought.filter(({ before }) => before === one.name).flatMap(placed),
    one,
  ];
  const last = brought.filter(({ before }) => ![...commands, ...brought].some(({ name }) => name === before));
  return { title, commands: [...commands, ...last].flatMap(placed) };
});

/** All commands without their tasks. */
export const COMMANDS: readonly ListedCommand[] = TASKS.flatMap(({ commands }) => commands);
