import { createHash } from "node:crypto";
import { homeOf } from "./folder.ts";
import { CREATED_FILE } from "./marks.ts";
import { eachVolume, type MirrorContext } from "./system.ts";
import { systemOf } from "./system_of.ts";

/** Resource -> the name of its volume, and the text of its mark `created` when that was read. */
const VOLUMES = {};
/** The most characters of a name. */
const LONGEST = 200;

/**
 * Returns the name of the volume with the data: the id that `create` has given the copy, the serial numbers of its disks
 * (on EC2, the id of the EBS volume) and the id of its partition. A volume that was restored from a snapshot, or made
 * anew, has another one. `unnamed` if the system knows none. The disk is asked until it has a name, after each
 * `create`, and `anew` if that is wanted.
 */
export async function volumeOf(context: MirrorContext, anew = false): Promise<string> {
  const { name, memory, files } = context;
  const known = memory.get(VOLUMES) as Map<string, { volume: string; created: string | null }> | undefined ?? new Map();
  memory.set(VOLUMES, known);
  const created = await files.read(`${homeOf(context).folder}/${CREATED_FILE}`);
  const before = known.get(name);
  if (!anew && before?.volume && before.created === created) return before.volume;
  // Early after the start of the system, it may not know the disk yet.
  const volumes = eachVolume(context);
  const words: string[] = [];
  let certain = true;
  for (const volume of volumes) {
    const serials = await systemOf(context).identify(volume);
    const id = await systemOf(context).copyId(volume);
    words.push(...new Set([...id ? [id] : [], ...serials]));
    certain &&= id !== undefined && (serials.length > 0 || id !== null);
  }
  const whole = words.join(" ");
  // The last of several volumes must count as much as the first.
  const volume = whole.length <= LONGEST || volumes.length === 1
    ? whole.slice(0, LONGEST)
    : `${whole.slice(0, LONGEST - 17)} ${createHash("sha256").update(whole).digest("hex").slice(0, 16)}`;
  if (certain) known.set(name, { volume, created });
  else known.delete(name);
  return volume || "unnamed";
}
