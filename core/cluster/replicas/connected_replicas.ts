/**
 * Decides whether a connection to a peer's replica of mirrored data proves that the local replica is *current*, that
 * is, has every acknowledged write.
 *
 * Usually it does: the mirror (DRBD) synchronizes connected replicas, so if one of them is current, both are. The
 * exception is a peer whose volume was replaced, or restored from a snapshot. The new volume gets its data from the
 * local replica, so the two agree, although the latest writes may have existed only on the former volume.
 *
 * The voters therefore persist a *data record* (`data_record.ts`), which lists the volume of each current replica. A
 * connection counts as proof only if both of these hold:
 *
 * - The peer's agent is reachable. Otherwise the peer may have a different volume, and may also know a later record.
 * - The peer still has the volume that the record lists for it, if the record lists one. If it lists none, the peer's
 *   replica was missing writes when the record was made. Its volume then doesn't matter, because only a later record or
 *   an operator can have made that replica count as current since.
 *
 * `copy` is the name of a replica in events and heartbeats, and its field `together` lists the servers whose replicas
 * are connected to it and up to date.
 *
 * @module
 */
import type { Peers } from "../protocol/peers.ts";
import type { Replica } from "./replica.ts";
import type { DataRecord } from "./data_record.ts";

/** Returns the ID of the volume that a peer reports in its heartbeats; undefined if the peer is unreachable. */
export function volumeOf(server: string, group: string, peers: Peers): string | undefined {
  return peers.isReachable(server) ? peers.groupReport(server, group)?.copy?.volume : undefined;
}

/**
 * Returns whether the local replica is connected to that of `server`, and the connection counts as proof (see above).
 */
export function isSyncedWith(
  server: string,
  { group, copy: replica, record, peers }: {
    group: string;
    copy: Replica;
    record: DataRecord | undefined;
    peers: Peers;
  },
): boolean {
  const volume = replica.together.includes(server) ? volumeOf(server, group, peers) : undefined;
  return volume !== undefined && (record?.current[server] ?? volume) === volume;
}
