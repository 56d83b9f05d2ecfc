/**
 * Reads the state of a mirror from `/proc/drbd`, where version 8 of DRBD has it. That starts no program, which counts
 * while clients wait for a failover. The file does not say why writes or copies wait, and has other words for the
 * states in between. So only states of rest are read here, and `drbdsetup` is asked for all others.
 *
 * @module
 */
import type { MirrorState } from "./state.ts";

/** The word in the file -> those of `drbdsetup` for the connection and the replication. */
const AT_REST: Readonly<Record<string, readonly [string, string]>> = {
  Connected: ["Connected", "Established"],
  WFConnection: ["Connecting", "Off"],
  StandAlone: ["StandAlone", "Off"],
};

/** The two lines of a device. Its flags begin with `r---` if writes go on and nobody has paused copies. */
const DEVICE = /^ *(\d+): cs:(\w+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . r---.*\n.* oos:(\d+)$/gm;

/** Returns the state of the device `minor` in the text of the file, or undefined if it is not at rest. */
export function parseProcState(text: string, minor: number): Omit<MirrorState, "sizeKiB"> | undefined {
  const found = [...text.matchAll(DEVICE)].find(([, number]) => Number(number) === minor);
  const [, , word = "", role = "", peerRole = "", disk = "", peerDisk = "", differing] = found ?? [];
  if (!Object.hasOwn(AT_REST, word)) return undefined;
  const [connection, replication] = AT_REST[word]!;
  return {
    role,
    suspended: [],
    disk,
    minor,
    peer: { connection, role: peerRole, disk: peerDisk, replication, paused: false, differingKiB: Number(differing) },
  };
}
