/**
 * Checks that this version can read a witness record, and that it belongs to this cluster. Two clusters with the same
 * name, store and prefix would take each other's records for their own. A record of 0.1.0 has no mark of its cluster,
 * so only its holder can show that.
 *
 * @module
 */
import { FAULT_CODES } from "../../base/fault.ts";
import { broken, doubtful, type Finding, findingOfThrown } from "../../plugin/finding.ts";
import type { PreflightContext } from "../../plugin/contract.ts";
import { FOREIGN_REMEDY, foreignHolder } from "../../sentences/witness.ts";
import type { PreflightParts } from "./parts.ts";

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
    : [(isOwn === undefined ? doubtful : broken)(context.name, FAULT_CODES.foreign, wrong, FOREIGN_REMEDY)];
}
