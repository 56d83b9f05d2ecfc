/**
 * Checks that this version can read a witness record, and that it belongs to this cluster. Two clusters with the same
 * name, store and prefix would take each other's records for their own. A record of 0.1.0 has no mark of its cluster,
 * so only its holder can show that.
 *
 * @module
 */
import type { Said } from "../../cluster/reasons/kinds.ts";
import type { WitnessRecord } from "../../cluster/events.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { broken, doubtful, type Finding, findingOfThrown } from "../../plugin/finding.ts";
import type { PreflightContext } from "../../plugin/contract.ts";
import type { PreflightParts } from "./parts.ts";

/** Only an operator knows which of the two cases it is. */
const REMEDY = "give each cluster its own name or prefix; if the record is of former servers of this cluster, make " +
  "sure that they are off, and delete it";

/** A record, and whether its mark is that of this cluster: undefined if that is not known here, null without a mark. */
export interface MarkedRecord {
  record: Pick<WitnessRecord, "holder" | "released">;
  isOwn: boolean | undefined | null;
}

/**
 * Returns why a record may not be this cluster's, without a full stop; undefined if it is. Of a record without a mark,
 * a holder that has released the group does not count, so a server that was removed in order causes no report.
 */
function foreignHolder(
  { record: { holder, released }, isOwn }: MarkedRecord,
  cluster: string,
  group: string,
  servers: readonly string[],
): string | undefined {
  const other = `another cluster named ${cluster} uses this record`;
  const marked = `${other}: ${cluster}/${group} was written with another key, or by servers at other addresses`;
  if (isOwn === undefined) return `unless this server is new to its cluster, ${marked}`;
  if (isOwn !== null) return isOwn ? undefined : marked;
  if (holder === null || released || servers.includes(holder)) return undefined;
  return `${other}: ${holder}, which holds ${cluster}/${group}, is not one of servers (${servers.join(", ")})`;
}

/** Returns the same with the remedy. */
export function foreignFailure(...given: Parameters<typeof foreignHolder>): Said | undefined {
  const wrong = foreignHolder(...given);
  return wrong === undefined ? undefined : { code: FAULT_CODES.foreign, message: `${wrong}; ${REMEDY}` };
}

/** Checks the record of a group. Only reads. */
export async function recordFindings(
  { config: { cluster, servers, witness }, readRecord, isOwnMark }: Pick<
    PreflightParts,
    "config" | "readRecord" | "isOwnMark"
  >,
  group: string,
  context: PreflightContext,
): Promise<Finding[]> {
  const key = `${cluster}/${group}`;
  let text: string | undefined;
  try {
    text = (await witness?.plugin.read(context, key))?.text;
  } catch (thrown) {
    const finding = findingOfThrown(context.name, thrown);
    return [{ ...finding, status: "unknown", message: `the record ${key} was not read: ${finding.message}` }];
  }
  if (text === undefined) return [];
  const read = readRecord(text);
  if ("problem" in read) {
    return [broken(
      context.name,
      FAULT_CODES.requestFailed,
      `this version can't read the record ${key} (${read.problem}), so the witness would not vote for ${group}`,
      "use the version of Baton that wrote it; if another program did, stop all agents and delete the record",
    )];
  }
  const isOwn = read.mark === undefined ? null : isOwnMark?.(read.mark);
  const wrong = foreignHolder({ ...read, isOwn }, cluster, group, servers.map(({ name }) => name));
  return wrong === undefined
    ? []
    : [(isOwn === undefined ? doubtful : broken)(context.name, FAULT_CODES.foreign, wrong, REMEDY)];
}
