/**
 * Decides when a connection between two replicas of mirrored data proves that the local replica is current.
 *
 * A mirror synchronizes connected replicas, so if one of them has every acknowledged write, both do. However, a peer's
 * volume that was replaced, or restored from a snapshot, gets its data from the local replica, and the former volume
 * may have been the only one with the latest writes. A connection is therefore proof only if the peer is reachable and
 * still has the volume that the data record (`data_record.ts`) lists. An unreachable peer may have a different volume,
 * and may also know a later record.
 *
 * If the record lists no volume for the peer, its replica was missing writes when the record was made. Since then, only
 * a later record or an operator can have made that replica count as current.
 *
 * @module
 */
import type { Peers } from "../protocol/peers.ts";
import type { Replica } from "./replica.ts";
import type { DataRecord } from "./data_record.ts";

/** Returns the volume that a peer reports in its heartbeats; undefined if the peer is unreachable. */
export function volumeOf(server: string, group: string, peers: Peers): string | undefined {
  return peers.isReachable(server) ? peers.groupReport(server, group)?.copy?.volume : undefined;
}

/** Returns whether the local replica is connected to that of `server`, whose volume does not contradict `record`. */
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
