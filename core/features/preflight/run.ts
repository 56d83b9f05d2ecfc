/**
 * Runs one preflight of this server: its plugins, its machine, and its part of the network.
 *
 * It never changes anything in AWS, and never affects the decisions of the cluster.
 *
 * @module
 */
import type { PreflightReport, ReportedFinding } from "../../agent/reports.ts";
import type { Finding } from "../../plugin/finding.ts";
import { bootFindings } from "./boot.ts";
import { cloudFindings } from "./cloud.ts";
import { machineFindings } from "./machine.ts";
import { ownFindings } from "./own.ts";
import type { PreflightParts } from "./parts.ts";
import { unitFindings } from "./unit.ts";
import { peerFindings } from "./peers.ts";
import { pluginFindings } from "./plugins.ts";
import { sorted } from "./report.ts";
import { volumeFindings } from "./volumes.ts";

/** Runs the preflight. Always resolves, even when some checks fail to find out. */
export async function runPreflight(parts: PreflightParts): Promise<PreflightReport> {
  const startedMs = performance.now();
  const { config, server } = parts;
  const of = (group: string | null, findings: readonly Finding[]): ReportedFinding[] =>
    findings.map((finding) => ({ ...finding, group }));
  const [plugins, machine, unit, own, cloud] = await Promise.all([
    pluginFindings(parts),
    machineFindings(config, parts.slowDiskMs, parts.peers !== undefined),
    unitFindings(parts),
    ownFindings(parts),
    cloudFindings(parts),
  ]);
  const findings = [
    ...plugins,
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
