/**
 * The messages for a witness record that may belong to another cluster with the same name. A record's "mark" identifies
 * the cluster that wrote it, by its key and its servers' addresses.
 *
 * @module
 */

/** Covers both cases, another cluster and an earlier setup, because only an operator knows which applies. */
export const FOREIGN_REMEDY =
  "give each cluster its own name, or its own `prefix` in the witness settings; if the record is left over from " +
  "an earlier setup, make sure that the old servers are off, and delete the record";

/**
 * The remedy while this server can't tell whose record it is. It may belong to the running cluster that it is joining.
 */
export const UNKNOWN_MARK_REMEDY =
  "if this server joins a running cluster, nothing needs to be done; otherwise give this cluster its own name, or its " +
  "own `prefix` in the witness settings";

/** A record, and whether its mark is this cluster's: undefined if that is not known here, null if it has no mark. */
export interface MarkedRecord {
  record: { holder: string | null; released: boolean };
  isOwn: boolean | undefined | null;
}

/**
 * Returns why a record may not be this cluster's, without a full stop; undefined if it is. In a record without a mark,
 * a holder that has released the group is ignored, so a server that was removed gracefully causes no report.
 */
export function foreignHolder(
  { record: { holder, released }, isOwn }: MarkedRecord,
  cluster: string,
  group: string,
  servers: readonly string[],
): string | undefined {
  const other = `the witness record ${cluster}/${group} belongs to another cluster with the same name`;
  const marked = `${other}: it was written with a different cluster key, or by servers at other addresses`;
  if (isOwn === undefined) {
    return `the witness already has a record named ${cluster}/${group}. That record was written with a ` +
      "different cluster key, or by servers at other addresses. It may belong to another cluster with the same name, " +
      "or to an earlier setup of this cluster. The local server can't tell which until it has joined the cluster";
  }
  if (isOwn !== null) return isOwn ? undefined : marked;
  if (holder === null || released || servers.includes(holder)) return undefined;
  return `${other}: it names ${holder} as the active server, which is not one of this cluster's servers (${
    servers.join(", ")
  })`;
}

/** Like {@linkcode foreignHolder}, followed by the remedy. */
export function foreignText(...facts: Parameters<typeof foreignHolder>): string | undefined {
  const wrong = foreignHolder(...facts);
  return wrong && `${wrong}; ${facts[0].isOwn === undefined ? UNKNOWN_MARK_REMEDY : FOREIGN_REMEDY}`;
}
