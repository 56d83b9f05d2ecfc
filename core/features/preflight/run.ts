/**
 * Runs one preflight of this server: its plugins, its machine, and its part of the network.
 *
 * It never changes anything in AWS, and never affects the decisions of the cluster.
 *
 * @module
 */
import type { PreflightReport, ReportedFinding } from "../../agent/reports.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { broken, doubtful, type Finding, findingOfThrown, fine, type VolumeSize } from "../../plugin/finding.ts";
import { bootFindings } from "./boot.ts";
import { cloudFindings } from "./cloud.ts";
import { machineFindings } from "./machine.ts";
import { ownFindings } from "./own.ts";
import type { PreflightParts } from "./parts.ts";
import { pauseFindings } from "./pause.ts";
import { peerFindings, type PeerNews } from "./peers.ts";
import { pluginFindings } from "./plugins.ts";
import { sorted } from "./report.ts";
import { unitFindings } from "./unit.ts";

/** Runs the preflight. Always resolves, even when some checks fail to find out. */
export async function runPreflight(parts: PreflightParts): Promise<PreflightReport> {
  const startedMs = performance.now();
  const { config, server } = parts;
  const of = (group: string | null, findings: readonly Finding[]): ReportedFinding[] =>
    findings.map((finding) => ({ ...finding, group }));
  const ids = await idFindings(parts);
  const [plugins, machine, unit, own, cloud, pause] = await Promise.all([
    pluginFindings(parts),
    machineFindings(config, parts.slowDiskMs, parts.isOnline !== undefined),
    unitFindings(parts),
    ownFindings(parts),
    cloudFindings(parts),
    pauseFindings(parts),
  ]);
  const findings = [
    ...of("*", ids),
    ...plugins,
    ...pause,
    ...of("*", machine),
    ...of("*", unit),
    ...own,
    ...cloud,
    ...of(null, bootFindings(server, config.timing, parts.bootMs)),
    ...of(null, parts.peers === undefined ? [] : peerFindings(parts.peers)),
    ...(parts.peers === undefined ? [] : volumeFindings(plugins, parts.peers.answers)),
  ];
  return {
    server,
    version: parts.version,
    digest: config.digest,
    run: parts.run,
    at: new Date().toISOString(),
    elapsedMs: Math.round(performance.now() - startedMs),
    findings: sorted(findings),
  };
}

/** The time for finding the interfaces of the other servers, in milliseconds. */
const OTHERS_MS = 10_000;

/** Says which ids this server has found for those that the file leaves out. */
async function idFindings({ config, discovery, inspection, bounded }: PreflightParts): Promise<Finding[]> {
  try {
    const ids = await discovery?.find(config, false) ?? [];
    if (ids.length === 0) return [];
    // Without them, a preflight takes no interface for that of a stranger.
    await bounded(OTHERS_MS, (signal) => discovery!.findOthers(config, inspection, signal)).catch(() => {});
    return [fine("found", `this server has ${ids.join(" in ")}`)];
  } catch (thrown) {
    return [{ ...findingOfThrown("found", thrown), status: "error" }];
  }
}

// Compares the partitions of mirrored data. A mirror has the size of its smaller copy, and a copy can't be made on a
// partition that is smaller than the data.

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
  if (differenceKiB === 0) return [fine(name, `the data partition is the same size as on ${server}`)];
  if (differenceKiB > 0) {
    return [doubtful(
      name,
      FAULT_CODES.mirror,
      `the data partition is ${differenceKiB} KiB larger than on ${server}, and the mirror can't use the extra space`,
      `make both partitions the same size, then run: baton mirror resize`,
    )];
  }
  // The mirror runs within the smaller partition already, and the larger one has the warning.
  if (own.usedKiB > 0 && other.usedKiB <= own.sizeKiB) return [];
  return [broken(
    name,
    FAULT_CODES.mirror,
    `the data partition is ${-differenceKiB} KiB smaller than on ${server}, so it may be too small for a replica`,
    `enlarge it to the size of the partition on ${server} before you create the mirror`,
  )];
}
