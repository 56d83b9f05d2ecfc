/**
 * The commands of `baton`, by task. Each is loaded when it is used: an agent runs for months and keeps in memory what
 * it has loaded, and a command that only asks an agent starts faster without the code of one.
 *
 * @module
 */
import type { ListedCommand, Task } from "./command.ts";

/** All commands, in the order of `baton help`. */
export const TASKS: readonly Task[] = [
  {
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
        name: "why",
        summary: "tell what happened to a group, why, and how long it took",
        load: async () => (await import("../features/history/why_command.ts")).why,
      },
      {
        name: "journal",
        summary: "show what the servers saw, decided and did",
        load: async () => (await import("../features/history/journal_command.ts")).journal,
      },
      {
        name: "explain",
        summary: "explain a message or a group, and what to do",
        load: async () => (await import("./explain.ts")).explain,
      },
      {
        name: "report",
        summary: "write a file for somebody who helps you",
        load: async () => (await import("../features/report/command.ts")).report,
      },
      {
        name: "debug",
        summary: "show all that the agent on this server decides by",
        load: async () => (await import("./debug.ts")).debug,
      },
    ],
  },
  {
    title: "Operate groups, servers and monitors",
    commands: [
      {
        name: "move",
        summary: "move a group to another server, once",
        load: async () => (await import("./operations.ts")).move,
      },
      {
        name: "start",
        summary: "start a group on the server its policy chooses",
        load: async () => (await import("./operations.ts")).start,
      },
      {
        name: "stop",
        summary: "stop a group until somebody starts it",
        load: async () => (await import("./operations.ts")).stop,
      },
      {
        name: "reset",
        summary: "forget the errors and recovery steps of a group",
        load: async () => (await import("./operations.ts")).reset,
      },
      {
        name: "drain",
        summary: "move all groups away from a server, and keep it free",
        load: async () => (await import("./drain.ts")).drain,
      },
      {
        name: "undrain",
        summary: "let a drained server take groups again",
        load: async () => (await import("./drain.ts")).undrain,
      },
      {
        name: "suspend",
        summary: "keep a monitor from running, so that nothing recovers",
        load: async () => (await import("./suspend.ts")).suspend,
      },
      {
        name: "resume",
        summary: "let a suspended monitor run again",
        load: async () => (await import("./suspend.ts")).resume,
      },
      {
        name: "freeze",
        summary: "leave a group alone, so that its agent can be stopped",
        load: async () => (await import("./freeze.ts")).freeze,
      },
      {
        name: "thaw",
        summary: "end baton freeze",
        load: async () => (await import("./freeze.ts")).thaw,
      },
      {
        name: "mirror",
        summary: "create, check and recover a mirror disk",
        load: async () => (await import("../features/mirror/command.ts")).mirror,
      },
      {
        name: "fail",
        summary: "make a monitor fail, to test its recovery",
        load: async () => (await import("./fail.ts")).fail,
      },
      {
        name: "drill",
        summary: "rehearse a failover, and measure the outage",
        load: async () => (await import("../features/drill/command.ts")).drill,
      },
      {
        name: "confirm-stopped",
        summary: "confirm that a server is off, in place of the fence",
        load: async () => (await import("./confirm_stopped.ts")).confirmStopped,
      },
    ],
  },
  {
    title: "Set up and change a cluster",
    commands: [
      {
        name: "run",
        summary: "run the agent of this server in the foreground",
        load: async () => (await import("./run.ts")).run,
      },
      {
        name: "raise-version",
        summary: "end an upgrade: use what is new in this release",
        load: async () => (await import("./raise_version.ts")).raiseVersion,
      },
      {
        name: "install",
        summary: "make the agent a service of this machine",
        load: async () => (await import("../features/install/command.ts")).install,
      },
      {
        name: "restart",
        summary: "restart that service while its groups run on",
        load: async () => (await import("../features/install/restart.ts")).restart,
      },
      {
        name: "uninstall",
        summary: "stop and remove that service",
        load: async () => (await import("../features/install/command.ts")).uninstall,
      },
      {
        name: "setup",
        summary: "write or change cluster.yaml with forms in a browser",
        load: async () => (await import("../features/setup/setup_command.ts")).setup,
      },
      {
        name: "init",
        summary: "write cluster.yaml and its key from your AWS account",
        load: async () => (await import("../features/setup/init_command.ts")).init,
      },
      {
        name: "check",
        summary: "check cluster.yaml, this server, or all servers",
        load: async () => (await import("./check.ts")).check,
      },
      {
        name: "simulate",
        summary: "simulate crashes and cuts of your cluster.yaml",
        load: async () => (await import("../features/whatif/command.ts")).simulate,
      },
      {
        name: "apply",
        summary: "give all servers a new cluster.yaml",
        load: async () => (await import("../features/apply/command.ts")).apply,
      },
      {
        name: "diff",
        summary: "compare two cluster.yaml, and show what would restart",
        load: async () => (await import("../features/apply/command.ts")).diff,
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
      {
        name: "notify",
        summary: "send a test to the receivers of notifications",
        load: async () => (await import("../features/notify/command.ts")).notify,
      },
      {
        name: "witness",
        summary: "add a witness in an S3 bucket to cluster.yaml",
        load: async () => (await import("../features/setup/witness_command.ts")).witness,
      },
      {
        name: "cloudformation",
        summary: "print a template of what cluster.yaml needs in AWS",
        load: async () => (await import("../features/cloudformation/command.ts")).cloudformation,
      },
      {
        name: "iam-policy",
        summary: "print the least IAM policy for cluster.yaml",
        load: async () => (await import("../features/cloudformation/policy_command.ts")).iamPolicyCommand,
      },
    ],
  },
  {
    title: "Extend Baton, and get help",
    commands: [
      {
        name: "plugin",
        summary: "write, test and list your own types",
        load: async () => (await import("../features/plugin_kit/command.ts")).plugin,
      },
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
];

/** All commands without their tasks. */
export const COMMANDS: readonly ListedCommand[] = TASKS.flatMap(({ commands }) => commands);
