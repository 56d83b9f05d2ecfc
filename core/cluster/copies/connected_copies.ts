/**
 * The proof that a connection to the copy of another server gives.
 *
 * A mirror makes connected copies equal. If one of them has every confirmed write, both have. But a volume that was
 * replaced, or restored from a snapshot, gets its data from the copy here. The former volume may have been the only one
 * with the latest writes. So a connection is a proof only if that server is heard, and still has the volume that the
 * record names. A server that is not heard may have another one, and may also know a later record.
 *
 * If the record names no volume of that server, its copy lacked something when the record was made. Since then only a
 * later record, or an operator, can have made it count.
 *
 * @module
 */
import type { Peers } from "../protocol/peers.ts";
import type { Copy } from "./copy.ts";
import type { DataRecord } from "./data_record.ts";

/** Returns the volume of another server, as that one says; undefined if it is not heard now. */
export function volumeOf(server: string, group: string, peers: Peers): string | undefined {
  return peers.fresh(server) ? peers.news(server, group)?.copy?.volume : undefined;
}

/** Returns whether `copy` is connected to that of `server`, which is not replaced as far as `record` knows. */
export function hasMet(
  server: string,
  { group, copy, record, peers }: {
    group: string;
    copy: Copy;
    record: DataRecord | undefined;
    peers: Peers;
  },
): boolean {
  const volume = copy.together.includes(server) ? volumeOf(server, group, peers) : undefined;
  return volume !== undefined && (record?.current[server] ?? volume) === volume;
}
