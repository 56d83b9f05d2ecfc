/**
 * `baton check`: checks the file, and shows what it promises.
 *
 * @module
 */
import type { ClusterConfig, GroupConfig } from "../config/config.ts";
import { describeTiming } from "../config/describe_timing.ts";
import { longestOutage, survivesLoss, waitsForFence } from "../config/longest_outage.ts";
import { type Command, UsageError } from "./command.ts";
import { openConfig, warningLines } from "./config_file.ts";
import { runFlag } from "./flags.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { folded, styleFor } from "../base/style.ts";
import { stopTimeWarnings } from "../config/group_times.ts";

/** The command. */
export const check: Command = {
  help: `baton check [-c FILE] [FILE] [--json]
baton check --here [-c FILE] [--server NAME] [--json]
baton check --all [-c FILE] [--json]

Without an option: checks the file. Each problem begins with file, line, column
and key, then says what is wrong, and what would be right. For a correct file it
prints the times that follow from it, with their formulas, and warnings.

--here also checks whether this server could do what the file says: ids, routes,
permissions (by dry runs), security groups, scripts, services, tie-breakers,
witness, fence and files. It says which detection time the machine bears. --all
asks the agents of all servers for the same checks, compares clocks, versions
and files, and looks for silent paths. Nothing is changed. Each finding says:
ok, warning, unknown or error; its subject; its number for \`baton explain\`;
what was found; and what to do.

${CONFIG_HELP}
  --here             check this server; its agent may run, but need not
  --all              check all servers; the agent of this one must run
  --server NAME      the name of this server in cluster.yaml; default: the one
                     with the host name or an address of this machine
${JSON_HELP}

Exit status: 0 the file is correct, 2 it is not. With --here or --all: 0 all is
well; 1 warnings or unknowns, or no agent answered; 2 errors.`,
  options: {
    string: ["config", "server"],
    boolean: ["here", "all"],
    args: ["FILE?"],
  },

  async run(argv) {
    const options = readOptions("check", argv, check.options);
    const path = options.args[0] ?? options.string("config");
    const [here, all] = [options.boolean("here"), options.boolean("all")];
    if (here && all) throw new UsageError("baton check takes --here or --all, not both");
    if (!here && !all && options.string("server") !== undefined) {
      throw new UsageError("baton check takes --server only with --here or --all");
    }
    if (here || all) return await runFlag(here ? "check --here" : "check --all", options);
    const config = await openConfig(path);
    describe(options, config, await Deno.readTextFile(config.path));
    return 0;
  },
};

/** `text` is the content of the file. */
function describe(options: Options, config: ClusterConfig, text: string): void {
  const { path, cluster, servers, groups, monitors } = config;
  const warnings = warningLines(path, text, [...config.warnings, ...stopTimeWarnings(config)]);
  const facts = [...describeTiming(config), ...describeVote(config), ...describeFence(config)];
  const data = {
    file: path,
    cluster,
    servers: servers.map(({ name }) => name),
    groups: groups.map((group) => ({
      name: group.name,
      servers: group.servers,
      resources: group.resources.map(({ name }) => name),
      ...promised(config, group),
    })),
    monitors: monitors.map(({ name }) => name),
    warnings,
    facts,
  };
  printResult(options, data, () => {
    const style = styleFor(Deno.stdout.isTerminal());
    const count = (n: number, what: string) => `${n} ${what}${n === 1 ? "" : "s"}`;
    const resources = groups.reduce((sum, group) => sum + group.resources.length, 0);
    const sizes = [
      count(servers.length, "server"),
      count(groups.length, "group"),
      count(resources, "resource"),
      count(monitors.length, "monitor"),
    ];
    return [
      folded(`${style.good("ok")} ${path}: ${sizes.join(", ")}`),
      ...[...warnings.map((line) => `${style.warn("warning:")} ${line}`), ...facts].map((line) => folded(line)),
      ...soundVote(config),
    ].join("\n");
  });
}

/** Returns for how long clients wait for a group at most, in milliseconds; null if no other server takes it. */
function promised(config: ClusterConfig, group: GroupConfig): { moveMs: number | null; lossMs: number | null } {
  const { moveMs, lossMs } = longestOutage(config, group);
  const others = group.servers.length > 1;
  return { moveMs: others ? moveMs : null, lossMs: others && survivesLoss(config, group) ? lossMs : null };
}

/**
 * Returns the command that adds a sound vote, when both sides of a partition could carry, or when half of the servers
 * would have no majority.
 */
function soundVote({ path, servers, quorum, witness, fence }: ClusterConfig): string[] {
  if (witness !== undefined || fence !== undefined || servers.length % 2 === 1) return [];
  const what = quorum.length > 0
    ? "For a sound vote instead, which only one side of a partition can have, type:"
    : "For one more vote, so that the other half keeps a majority, type:";
  return [what, `  baton witness -c ${path}`];
}

/** Describes the vote besides those of the servers. */
function describeVote({ quorum, tieBreaker, witness, fence }: ClusterConfig): string[] {
  if (witness !== undefined) {
    return [`The witness ${witness.name} is a sound vote: at most one side of a partition can have it.`];
  }
  if (quorum.length === 0) return [];
  const together = quorum.length === 1
    ? []
    : [`The tie-breaker is ${tieBreaker} of ${quorum.map(({ name }) => name).join(", ")}.`];
  return [
    ...together,
    fence !== undefined
      ? "The tie-breaker is a weak vote: both sides of a partition can have it, so every failover waits for the fence."
      : "The tie-breaker is a weak vote: as long as at most one side of a partition reaches it, there is one " +
        "carrier; when both do, both may carry until they hear each other again.",
  ];
}

/** Says whether a failover waits for the fence. */
function describeFence(config: ClusterConfig): string[] {
  const { fence, servers } = config;
  if (fence === undefined || servers.length === 1) return [];
  return [
    waitsForFence(config)
      ? `The fence ${fence.type}: a server takes over only after the fence has confirmed that the silent server is off.`
      : `The fence ${fence.type}: the votes are enough for a failover, which does not wait for the fence to stop ` +
        "the silent server.",
  ];
}
