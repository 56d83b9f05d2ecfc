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
import { openConfig, SILENT } from "../../cli/config_file.ts";
import { CONFIG_HELP, JSON_HELP, type Options, readOptions, URL_HELP } from "../../cli/options.ts";
import { printDone, printResult } from "../../cli/result.ts";
import { folded } from "../../base/style.ts";
import { Waiting } from "../../cli/waiting.ts";
import { createOs } from "../../os/mod.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import { mirroredIn, mirrorHome } from "./context.ts";
import { showProgress, showStatus, type Side, sidesOf, sideText } from "./status.ts";

/** The longest time for a task, in milliseconds. */
const TASK_MS = 600_000;
/** The longest time for following a copy, in milliseconds: a week is enough for 5 TiB at the slowest rate. */
const FOLLOW_MS = 7 * 86_400_000;

/** `baton mirror`. */
export const mirror: Command = {
  help: `baton mirror TASK [NAME] [--yes|--dry-run] [--follow] [--json]
             [--keep-data] [--overwrite]
             [--discard SERVER [--no-snapshot]] [-c FILE [--url URL]]

Looks after a mirror disk, on the server on which you type it. NAME is the
resource of the type mirror-disk, or its group; you can leave it out if there
is only one.

  status             both copies, as this server sees them
  create             make the partition of this server a new copy. Type it on
                     both servers: the second time completes the mirror
  recover            use a disk again that has failed, and connect the copies
  verify             compare both copies, block by block
  pause, resume      suspend recoveries, and let them go on
  resize             use larger partitions

All but status first say what they will do, and do it with --yes.

  --yes              do it
  --dry-run          only say what it will do
  --follow           show the progress of the copy or the comparison until it
                     has ended. It goes on if you press Ctrl-C
  --keep-data        with create: the file system on this partition becomes the
                     data of the mirror. Type it on that server first
  --overwrite        with create: DESTROY what the partitions hold. A copy of
                     the mirror only if the other server has all data
  --discard SERVER   with recover: give up the writes that only SERVER has, if
                     each copy has such writes, or if SERVER is lost. Type it
                     there first, if it runs. The agents must agree
  --no-snapshot      with --discard: take no snapshot of its EBS volume first.
                     A snapshot needs the right to ec2:CreateSnapshot
  --server NAME      which server this is; default: by host name and address
${CONFIG_HELP}
${URL_HELP}
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error or without --yes.`,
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
        `there is no task ${word}${meant ? `; did you mean ${meant}?` : ""} (see baton help mirror)`,
      );
    }
    const victim = options.string("discard");
    if (victim !== undefined && word !== "recover") throw new UsageError("--discard belongs to baton mirror recover");
    if (options.boolean("no-snapshot") && victim === undefined) {
      throw new UsageError("--no-snapshot belongs to --discard");
    }
    for (const flag of word === "create" ? [] : ["keep-data", "overwrite"]) {
      if (options.boolean(flag)) throw new UsageError(`--${flag} belongs to baton mirror create`);
    }
    const work = async (found: Found) => {
      const { context } = found;
      const said = victim !== undefined
        ? await giveUp(victim, found, options)
        : task && [await carryOut(task, context, options)];
      if (options.boolean("follow")) {
        const end = await showProgress(context, options.boolean("json") ? () => {} : printToStderr);
        said?.push(`now ${end}`);
      }
      if (said === undefined) await showStatus(context, options, found.sides);
      else printDone(options, { about: context.name, state: "done", text: said.join("\n") });
    };
    await withMirror(name, options, work).catch((thrown) => {
      if (!(thrown instanceof Announced)) throw thrown;
      printResult(options, { will: thrown.message }, () => folded(thrown.message));
    });
    return 0;
  },
};

/** The mirror that a command is about. */
interface Found {
  context: PluginContext<MirrorDiskOptions>;
  ec2: PluginContext["ec2"];
  sides(): Promise<Side[]>;
}

/** Ends a dry run. The message says what would be done. */
class Announced extends Error {}

/** Says what will be done. Throws a {@linkcode UsageError} with these words without `--yes`. */
function announce(will: string, options: Options): void {
  if (options.boolean("dry-run")) throw new Announced(will);
  if (!options.boolean("yes")) throw new UsageError(`${will} To do it, repeat the command with --yes`);
  printToStderr(folded(will));
}

async function carryOut(task: MirrorTask, context: Found["context"], options: Options): Promise<string> {
  const other = context.mirror!.servers.find(({ name }) => name !== context.server)!.name;
  const consent = {
    keepData: options.boolean("keep-data"),
    overwrite: options.boolean("overwrite"),
    // Without an agent nobody knows it.
    otherHasAll: () =>
      AgentClient.find(options).then((agent) => hasAllData(agent, context.group!, other)).catch(() => false),
  };
  announce(await task.will(context, consent), options);
  const waiting = new Waiting(options.boolean("json"));
  return await waiting.for(`the disks of ${context.name}`, () => task.run(context, consent));
}

/** Returns whether the copy of a server has every confirmed write, because it carries the group or could. */
async function hasAllData(agent: Pick<AgentClient, "status">, group: string, server: string): Promise<boolean> {
  const { view: { groups } } = await agent.status();
  const { carrier, servers } = groups.find(({ name }) => name === group)!;
  return carrier === server || servers.some(({ name, ready }) => name === server && ready);
}

/** Does this server's part of giving up the writes of `victim`. Returns what was done. */
async function giveUp(victim: string, { context, ec2, sides }: Found, options: Options): Promise<string[]> {
  const servers = context.mirror!.servers.map((server) => server.name);
  if (!servers.includes(victim)) {
    throw new UsageError(`${victim} has no copy of ${context.name}; name one of ${servers.join(", ")}`);
  }
  const lost = await victimsOf(context, victim);
  const saved = options.boolean("no-snapshot") ? [] : lost.filter((one): one is Required<Victim> => "volume" in one);
  const will = [
    ...(await sides()).map(sideText),
    `GIVES UP ALL WRITES that only the copy of ${victim} has, and copies the data of the other server over it.`,
    ...lost.map((one) =>
      one.volume && saved.length > 0 ? `Before that, it takes a snapshot of ${one.volume}.` : snapshotAdvice(one)
    ),
  ];
  announce(will.join(" "), options);
  const waiting = new Waiting(options.boolean("json"));
  const snapshots: string[] = [];
  for (const one of saved) {
    snapshots.push(await waiting.for("EC2", () => takeSnapshot(one, context.name, ec2, context.signal)));
  }
  const keeper = servers.find((server) => server !== victim)!;
  await agree(await AgentClient.find(options), context.group!, keeper, victim);
  return [
    ...snapshots,
    `the votes let ${keeper} carry ${context.group} without the writes of ${victim}`,
    await waiting.for(`the disks of ${context.name}`, () => discard(context, victim)),
  ];
}

/**
 * Asks whether `keeper` may carry the group without the writes that only `victim` has. Throws a {@linkcode WorkError}
 * if not, for example because the votes know that `victim` has the latest data.
 */
export async function agree(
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
  work: (found: Found) => Promise<void>,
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
        : `name one of the mirrors ${names.join(", ")}`,
    );
  }
  const os = await createOs();
  const signal = AbortSignal.timeout(options.boolean("follow") ? FOLLOW_MS : TASK_MS);
  const addresses = (await os.nics(signal)).flatMap((nic) => nic.addresses.map(({ ip }) => ip));
  const server = identify(config.servers, { hostname: os.hostname(), addresses }, options.string("server"));
  const { group, resource } = chosen;
  if (!group.servers.includes(server)) throw new WorkError(`${server} has no copy of ${resource.name}`);
  const [key] = await readKeys(config.keyFile);
  const contexts = new Contexts(server, os, config.aws, () => SILENT, () => 0);
  try {
    contexts.mirrors.set(resource.name, mirrorHome(config, () => key!, group, resource));
    const subject = { name: resource.name, options: resource.options, group: group.name, servers: group.servers };
    // An operator has no lease, and what belongs to a group needs one.
    const { ec2 } = contexts.of({ name: resource.name, options: resource.options }, signal);
    const monitor = config.monitors.find(({ type, options }) =>
      type === "mirror-disk" && options.get(server)?.mirror === resource.name
    )?.name;
    await work({
      context: contexts.of(subject, signal) as unknown as Found["context"],
      ec2,
      sides: async () => await sidesOf(await AgentClient.find(options), { ...subject, monitor }),
    });
  } finally {
    contexts.close();
  }
}

// Snapshots of the EBS volume whose writes an operator is about to give up. Without one, nobody can look at them later.

type Context = PluginContext<MirrorDiskOptions>;

/** A volume of the copy that loses its writes. */
export interface Victim {
  server: string;
  partition: string;
  /** The id of its EBS volume. Absent: it is none, or only its own server knows. */
  volume?: string;
}

/** Returns the volumes of the copy of `server`. Its own server asks the disks; others know only what the file says. */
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

/** Returns how to keep the writes of a copy, as a sentence. */
export function snapshotAdvice({ server, partition, volume }: Victim): string {
  return `To look at these writes later, first take a snapshot of the volume behind ${partition} of ${server} ` +
    `(on EC2: aws ec2 create-snapshot --volume-id ${volume ?? "VOLUME"}).`;
}

/**
 * Takes the snapshot and returns what was done. Throws a {@linkcode WorkError} if there is none: then nothing may be
 * given up.
 */
export async function takeSnapshot(
  { server, volume }: Required<Victim>,
  name: string,
  ec2: () => Promise<Pick<Ec2, "createSnapshot">>,
  signal: AbortSignal,
): Promise<string> {
  try {
    const about = `Baton: ${name} of ${server}, before its writes are given up`;
    return `${await (await ec2()).createSnapshot(volume, about, { signal })} is a snapshot of ${volume}`;
  } catch (thrown) {
    const why = thrown instanceof Error ? thrown.message : String(thrown);
    throw new WorkError(
      `nothing is given up, because there is no snapshot of ${volume}: ${why}. Take it with an account that may do so ` +
        `(aws ec2 create-snapshot --volume-id ${volume}), and repeat the command with --no-snapshot`,
      FAULT_CODES.refused,
    );
  }
}
