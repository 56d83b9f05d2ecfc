/**
 * `baton mirror`: shows, creates and repairs the replica of a mirror disk (DRBD) on this server.
 *
 * @module
 */
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { eachVolume } from "../../../plugins/mirror-disk/system.ts";
import { systemOf } from "../../../plugins/mirror-disk/system_of.ts";
import { discard, MIRROR_TASKS, type MirrorTask } from "../../../plugins/mirror-disk/tasks.ts";
import { Contexts } from "../../agent/contexts.ts";
import { identify } from "../../agent/identity.ts";
import { readKeys } from "../../agent/keys/key.ts";
import type { Ec2 } from "../../aws/ec2.ts";
import { volumeIdOf } from "../../aws/volumes.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { nearest } from "../../base/nearest.ts";
import { AgentClient } from "../../cli/agent_client.ts";
import { type Command, printToStderr, UsageError, WorkError } from "../../cli/command.ts";
import { openConfig, SILENT_LOG } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printDone, printResult } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";
import { WaitReporter } from "../../cli/waiting.ts";
import { createOs } from "../../os/mod.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { mirroredIn, mirrorHome } from "./context.ts";
import { type ClusterKnowledge, isOutdatedOn, showProgress, showStatus, sidesOf, sideText } from "./status.ts";

/** The timeout for a task. */
const TASK_TIMEOUT_MS = 600_000;
/** The timeout for following a synchronization: a week is enough for 5 TiB at the slowest rate. */
const FOLLOW_TIMEOUT_MS = 7 * 86_400_000;

/** `baton mirror`. */
export const mirror: Command = {
  help: `baton mirror TASK [NAME] [--yes|--dry-run] [--follow] [--json]
             [--keep-data] [--overwrite]
             [--discard SERVER [--no-snapshot]] [-c FILE [--url URL]]

Manages a mirror disk on the server where you run the command. NAME is the
mirror-disk resource or its group; you can omit it if there is only one.

  status             show the state of both replicas, as this server sees it
  create             initialize this server's partition as a new replica. Run it
                     on both servers; the second run completes the mirror
  recover            reattach a failed disk and reconnect the replicas
  verify             compare the replicas block by block
  pause, resume      pause or resume resynchronization
  resize             grow the mirror after you have enlarged the partitions

Every task except status describes what it will do, and requires --yes to run.

  --yes              carry out the task
  --dry-run          only describe what the task would do
  --follow           show the progress of a synchronization or verification
                     until it finishes. Ctrl-C does not stop the operation
  --keep-data        with create: keep the file system on this partition as the
                     mirror's data. Run create on this server first
  --overwrite        with create: DESTROY the content of the partitions. An
                     existing replica is overwritten only if the other server
                     has all the data
  --discard SERVER   with recover: discard the writes that only SERVER has,
                     after a split brain or if SERVER is lost. Run it on SERVER
                     first, if that is up. The agents must approve the request
  --no-snapshot      with --discard: do not snapshot SERVER's EBS volume first.
                     A snapshot requires the permission ec2:CreateSnapshot
  --server NAME      this server's name; default: found by host name and address
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error or --yes is missing.`,
  options: {
    string: ["config", "url", "discard", "server"],
    boolean: ["yes", "dry-run", "follow", "no-snapshot", "keep-data", "overwrite"],
    args: ["status|create|recover|verify|pause|resume|resize", "NAME?"],
  },

  async run(argv) {
    const options = readOptions("mirror", argv, mirror.options);
    const [word = "", name] = options.args;
    const task = Object.hasOwn(MIRROR_TASKS, word) ? MIRROR_TASKS[word as keyof typeof MIRROR_TASKS] : undefined;
    if (task === undefined && word !== "status") {
      const meant = nearest(word, ["status", ...Object.keys(MIRROR_TASKS)]);
      throw new UsageError(
        `unknown task ${word}${meant ? `; did you mean ${meant}?` : ""} (see baton help mirror)`,
      );
    }
    const victim = options.string("discard");
    if (victim !== undefined && word !== "recover") {
      throw new UsageError("--discard is valid only with baton mirror recover");
    }
    if (options.boolean("no-snapshot") && victim === undefined) {
      throw new UsageError("--no-snapshot is valid only with --discard");
    }
    for (const flag of word === "create" ? [] : ["keep-data", "overwrite"]) {
      if (options.boolean(flag)) throw new UsageError(`--${flag} is valid only with baton mirror create`);
    }
    const work = async (found: SelectedMirror) => {
      const { context } = found;
      const output = victim !== undefined
        ? await discardWrites(victim, found, options)
        : task && [await execute(task, found, options)];
      if (options.boolean("follow")) {
        const end = await showProgress(context, options.boolean("json") ? () => {} : printToStderr);
        output?.push(`current state: ${end}`);
      }
      if (output === undefined) await showStatus(context, options, found);
      else printDone(options, { about: context.name, state: "done", text: output.join("\n") });
    };
    await withMirror(name, options, work).catch((thrown) => {
      if (!(thrown instanceof DryRunExit)) throw thrown;
      printResult(options, { will: thrown.message }, () => folded(thrown.message));
    });
    return 0;
  },
};

/** The mirror that a command is about. */
interface SelectedMirror extends ClusterKnowledge {
  context: PluginContext<MirrorDiskOptions>;
  ec2: PluginContext["ec2"];
  /** The name of the mirror's monitor. */
  monitor: string | undefined;
}

/** Thrown to end a dry run. The message says what would be done. */
class DryRunExit extends Error {}

/** Prints what will be done. Without `--yes`, throws a {@linkcode UsageError} with that text. */
function announce(will: string, options: Options): void {
  if (options.boolean("dry-run")) throw new DryRunExit(will);
  if (!options.boolean("yes")) {
    throw new UsageError(
      "nothing was done, because confirmation is required. Review the following, and then repeat the command " +
        `with --yes. ${will}`,
    );
  }
  printToStderr(folded(will));
}

async function execute(task: MirrorTask, { context, monitor = "" }: SelectedMirror, options: Options): Promise<string> {
  const other = context.mirror!.servers.find(({ name }) => name !== context.server)!.name;
  const consent = {
    keepData: options.boolean("keep-data"),
    overwrite: options.boolean("overwrite"),
    // Without an agent, these are unknown.
    peerHasAllWrites: () =>
      AgentClient.find(options).then((agent) => hasAllData(agent, context.group!, other)).catch(() => false),
    expectedNodeId: () =>
      AgentClient.find(options).then((agent) => agent.statuses())
        .then(({ statuses }) => statuses[other]?.checks[monitor]?.verdict.measurements?.peerNodeId, () => undefined),
  };
  announce(await task.will(context, consent), options);
  const waiting = new WaitReporter(options.boolean("json"));
  return await waiting.for(`the disks of ${context.name}`, () => task.run(context, consent));
}

/**
 * Returns whether a server's replica has every acknowledged write, because the server runs the group or is an eligible
 * standby.
 */
async function hasAllData(agent: Pick<AgentClient, "status">, group: string, server: string): Promise<boolean> {
  const { view: { groups } } = await agent.status();
  const { carrier: activeServer, servers } = groups.find(({ name }) => name === group)!;
  return activeServer === server || servers.some(({ name, ready }) => name === server && ready);
}

/** Does this server's part of discarding the writes of `victim`. Returns what was done. */
async function discardWrites(
  victim: string,
  { context, ec2, sides }: SelectedMirror,
  options: Options,
): Promise<string[]> {
  const servers = context.mirror!.servers.map((server) => server.name);
  if (!servers.includes(victim)) {
    throw new UsageError(
      `${victim} has no replica of mirror disk "${context.name}"; specify one of ${servers.join(", ")}`,
    );
  }
  const lost = await victimsOf(context, victim);
  const saved = options.boolean("no-snapshot") ? [] : lost.filter((one): one is Required<Victim> => "volume" in one);
  const will = [
    ...(await sides()).map(sideText),
    `This command DISCARDS ALL WRITES that exist only on ${victim}, and overwrites its replica with the other ` +
    "server's data.",
    ...lost.map((one) =>
      one.volume && saved.length > 0 ? `A snapshot of ${one.volume} is taken first.` : snapshotAdvice(one)
    ),
  ];
  announce(will.join(" "), options);
  const waiting = new WaitReporter(options.boolean("json"));
  const snapshots: string[] = [];
  for (const one of saved) {
    snapshots.push(await waiting.for("EC2", () => takeSnapshot(one, context.name, ec2, context.signal)));
  }
  const keeper = servers.find((server) => server !== victim)!;
  await approveDiscard(await AgentClient.find(options), context.group!, keeper, victim);
  return [
    ...snapshots,
    `the replica on ${keeper} is now the authoritative copy for group ${context.group}`,
    await waiting.for(`the disks of ${context.name}`, () => discard(context, victim)),
  ];
}

/**
 * Gets the cluster's approval for `keeper` to run the group without the writes that only `victim` has. Throws a
 * {@linkcode WorkError} if it is refused, for example because the voters know that `victim` has the latest data.
 */
export async function approveDiscard(
  agent: Pick<AgentClient, "status" | "operate">,
  group: string,
  keeper: string,
  victim: string,
): Promise<void> {
  if (await hasAllData(agent, group, keeper)) return;
  await agent.operate("discard", { group, server: victim, on: keeper });
}

/** Runs `work` with the context of the mirror called `name`, or of the only one. */
async function withMirror(
  name: string | undefined,
  options: Options,
  work: (found: SelectedMirror) => Promise<void>,
): Promise<void> {
  const config = await openConfig(options.string("config"));
  const found = config.groups.flatMap((group) => {
    const resource = mirroredIn(group);
    return resource === undefined ? [] : [{ group, resource }];
  });
  const names = found.map(({ resource }) => resource.name);
  const chosen = name === undefined && found.length === 1
    ? found[0]
    : found.find(({ group, resource }) => resource.name === name || group.name === name);
  if (chosen === undefined) {
    throw new UsageError(
      names.length === 0
        ? `${config.path} has no resource of the type mirror-disk`
        : `specify one of the mirror disks: ${names.join(", ")}`,
    );
  }
  const os = await createOs();
  const signal = AbortSignal.timeout(options.boolean("follow") ? FOLLOW_TIMEOUT_MS : TASK_TIMEOUT_MS);
  const addresses = (await os.nics(signal)).flatMap((nic) => nic.addresses.map(({ ip }) => ip));
  const server = identify(config.servers, { hostname: os.hostname(), addresses }, options.string("server"));
  const { group, resource } = chosen;
  if (!group.servers.includes(server)) {
    throw new WorkError(`${server} has no replica of mirror disk "${resource.name}"`);
  }
  const [key] = await readKeys(config.keyFile);
  const contexts = new Contexts(server, os, config.aws, () => SILENT_LOG, () => 0);
  try {
    contexts.mirrors.set(resource.name, mirrorHome(config, () => key!, group, resource));
    const subject = { name: resource.name, options: resource.options, group: group.name, servers: group.servers };
    // An EC2 client for a group requires the group's lease, which this command does not have.
    const { ec2 } = contexts.of({ name: resource.name, options: resource.options }, signal);
    const monitor = config.monitors.find(({ type, options }) =>
      type === "mirror-disk" && options.get(server)?.mirror === resource.name
    )?.name;
    await work({
      context: contexts.of(subject, signal) as unknown as SelectedMirror["context"],
      ec2,
      monitor,
      isOutdated: () =>
        AgentClient.find(options).then((agent) => isOutdatedOn(agent, group.name, server)).catch(() => false),
      sides: async () => await sidesOf(await AgentClient.find(options), { ...subject, monitor }),
    });
  } finally {
    contexts.close();
  }
}

// The code below takes snapshots of the EBS volumes whose writes are about to be discarded, so that they can be
// inspected later.

type Context = PluginContext<MirrorDiskOptions>;

/** A volume of the replica whose writes are discarded. */
export interface Victim {
  server: string;
  partition: string;
  /** The id of its EBS volume. Absent if it is not on EBS, or if only its own server can find the id. */
  volume?: string;
}

/**
 * Returns the volumes of the replica on `server`. That server queries its disks; others have only the configuration.
 */
export async function victimsOf(context: Context, server: string): Promise<Victim[]> {
  const options = context.mirror!.servers.find(({ name }) => name === server)!.options as unknown as MirrorDiskOptions;
  const victims: Victim[] = [];
  for (const each of eachVolume({ ...context, options })) {
    const partition = each.options.dataPartition;
    const words = context.server === server ? await systemOf(context).identify(each) : [];
    const [volume] = [...words, partition.split("_").at(-1)!].flatMap((word) => volumeIdOf(word) ?? []);
    victims.push({ server, partition, ...(volume === undefined ? {} : { volume }) });
  }
  return victims;
}

/** Returns advice on how to preserve the writes of a replica. */
export function snapshotAdvice({ server, partition, volume }: Victim): string {
  return `To inspect these writes later, first take a snapshot of the volume behind ${partition} on ${server} ` +
    `(on EC2: aws ec2 create-snapshot --volume-id ${volume ?? "VOLUME"}).`;
}

/**
 * Takes the snapshot and returns what was done. Throws a {@linkcode WorkError} if that fails: then nothing may be
 * discarded.
 */
export async function takeSnapshot(
  { server, volume }: Required<Victim>,
  name: string,
  ec2: () => Promise<Pick<Ec2, "createSnapshot">>,
  signal: AbortSignal,
): Promise<string> {
  try {
    const about = `Baton: ${name} of ${server}, before its writes are given up`;
    return `created snapshot ${await (await ec2()).createSnapshot(volume, about, { signal })} of ${volume}`;
  } catch (thrown) {
    const why = thrown instanceof Error ? thrown.message : String(thrown);
    throw new WorkError(
      `nothing was discarded, because the snapshot of ${volume} failed: ${why}. Take it with authorized credentials ` +
        `(aws ec2 create-snapshot --volume-id ${volume}), and repeat the command with --no-snapshot`,
      FAULT_CODES.refused,
    );
  }
}
