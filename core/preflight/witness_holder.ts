/**
 * Checks that this version can read a witness record, and that its holder belongs to this cluster. Two clusters with the
 * same name, store and prefix would take each other's records for their own, and nothing else in a record shows that.
 *
 * @module
 */
import type { Said } from "../cluster/reasons/kinds.ts";
import type { WitnessRecord } from "../cluster/events.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { broken, type Finding, findingOfThrown } from "../plugin/finding.ts";
import type { PreflightContext } from "../plugin/contract.ts";
import type { PreflightParts } from "./parts.ts";

/** Only an operator knows which of the two cases it is. */
const REMEDY =
  "give each cluster its own name or prefix; if the holder is a former server of this cluster, make sure that it " +
  "is off, and delete the record";

/**
 * Returns what is wrong when the holder of a record is not one of `servers`, without a full stop; undefined otherwise.
 * A holder that has released the group does not count, so a server that was removed in order causes no report.
 */
function foreignHolder(
  { holder, released }: Pick<WitnessRecord, "holder" | "released">,
  cluster: string,
  group: string,
  servers: readonly string[],
): string | undefined {
  if (holder === null || released || servers.includes(holder)) return undefined;
  return `another cluster named ${cluster} uses this record: ${holder}, which holds ${cluster}/${group}, is not one of ` +
    `servers (${servers.join(", ")})`;
}

/** Returns the same with the remedy. */
export function foreignFailure(...given: Parameters<typeof foreignHolder>): Said | undefined {
  const wrong = foreignHolder(...given);
  return wrong === undefined ? undefined : { code: FAULT_CODES.foreign, message: `${wrong}; ${REMEDY}` };
}

/** Checks the record of a group. Only reads. */
export async function recordFindings(
  { config: { cluster, servers, witness }, readRecord }: Pick<PreflightParts, "config" | "readRecord">,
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
  const wrong = foreignHolder(read.record, cluster, group, servers.map(({ name }) => name));
  return wrong === undefined ? [] : [broken(context.name, FAULT_CODES.foreign, wrong, REMEDY)];
}
