/**
 * Compares the partitions of mirrored data. A mirror has the size of its smaller copy, and a copy can't be made on a
 * partition that is smaller than the data.
 *
 * @module
 */
import type { ReportedFinding } from "../../agent/reports.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { broken, doubtful, type Finding, fine, type VolumeSize } from "../../plugin/finding.ts";
import type { PeerNews } from "./peers.ts";

/** Returns what this server has to say of its partitions, by its own findings and the answers of the others. */
export function volumeFindings(own: readonly ReportedFinding[], answers: PeerNews["answers"]): ReportedFinding[] {
  return own.flatMap(({ subject, group, volume }) =>
    volume === undefined ? [] : [...answers].flatMap(([server, answer]) => {
      const others = typeof answer === "string" ? [] : answer.report?.findings ?? [];
      const other = others.find((one) => one.subject === subject && one.group === group)?.volume;
      return other === undefined ? [] : compare(subject, volume, server, other).map((found) => ({ ...found, group }));
    })
  );
}

function compare(name: string, own: VolumeSize, server: string, other: VolumeSize): Finding[] {
  const differenceKiB = own.sizeKiB - other.sizeKiB;
  if (differenceKiB === 0) return [fine(name, `its partition is as large as that of ${server}`)];
  if (differenceKiB > 0) {
    return [doubtful(
      name,
      FAULT_CODES.mirror,
      `its partition is ${differenceKiB} KiB larger than that of ${server}, and the mirror can't use more than both have`,
      `make both the same size, then type: baton mirror resize`,
    )];
  }
  // The mirror runs within the smaller partition already, and the larger one has the warning.
  if (own.usedKiB > 0 && other.usedKiB <= own.sizeKiB) return [];
  return [broken(
    name,
    FAULT_CODES.mirror,
    `its partition is ${-differenceKiB} KiB smaller than that of ${server}, so it may not hold a copy of the data`,
    `make it as large as that of ${server} before you create the mirror`,
  )];
}
