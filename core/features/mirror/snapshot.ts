/**
 * Snapshots of the EBS volume whose writes an operator is about to give up. Without one, nobody can look at them later.
 *
 * @module
 */
import type { Ec2 } from "../../aws/ec2.ts";
import { volumeIdOf } from "../../aws/volume_path.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { eachVolume } from "../../../plugins/mirror-disk/system.ts";
import { systemOf } from "../../../plugins/mirror-disk/system_of.ts";
import { WorkError } from "../../cli/command.ts";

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
