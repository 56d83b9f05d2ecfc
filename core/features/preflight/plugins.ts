/**
 * Runs the preflight checks of all plugins that `cluster.yaml` uses on this server: resources, monitors, quorum votes
 * and the fence.
 *
 * @module
 */
import type { ReportedFinding } from "../../agent/reports.ts";
import { isTimeout } from "../../base/deadline.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import type { ClusterConfig, ResourceConfig } from "../../config/config.ts";
import type { PreflightContext } from "../../plugin/contract.ts";
import {
  errorFinding,
  type Finding,
  findingOfThrown,
  findingOfVerdict,
  unknownFinding,
  warningFinding,
} from "../../plugin/finding.ts";
import { onAllResources } from "../../plugin/permission.ts";
import { FOREIGN_REMEDY, foreignHolder, UNKNOWN_MARK_REMEDY } from "../../messages/witness.ts";
import { withGroupStorage } from "./group_storage.ts";
import type { PreflightParts, PreflightSubject } from "./parts.ts";

/** The timeout of one check. */
const CHECK_TIMEOUT_MS = 20_000;
/**
 * The concurrency limit for checks: EC2 also limits bursts of calls, and running many programs must not delay
 * heartbeats.
 */
const MAX_CONCURRENT_CHECKS = 4;
/** The maximum number of findings that are kept from one check. */
const MAX_FINDINGS = 64;

/** One check of a resource, monitor, vote or fence. */
interface Check {
  name: string;
  group: string | null;
  /** The timeout, in milliseconds. */
  withinMs: number;
  work(signal: AbortSignal): Promise<Finding[]>;
}

/** Runs all checks, a few at a time. */
export async function pluginFindings(parts: PreflightParts): Promise<ReportedFinding[]> {
  const [found, records] = await Promise.all([
    executeAll(parts, [...resources(parts), ...monitors(parts), ...votes(parts), ...fences(parts)]),
    witnessRecordFindings(parts),
  ]);
  // An unreachable witness is reported once, not for each group.
  const isReported = found.some(({ subject, status }) => subject === parts.config.witness?.name && status !== "ok");
  return [...found, ...records.filter(({ status }) => !isReported || status !== "unknown")];
}

/** The inputs that the preflight of a resource needs. */
type ResourceParts = Pick<PreflightParts, "config" | "server" | "isOnline" | "context" | "bounded">;

/** Runs the preflight of one resource of the configuration. */
export function resourceFindings(parts: ResourceParts, { name }: ResourceConfig): Promise<ReportedFinding[]> {
  return executeAll(parts, resources(parts).filter((check) => check.name === name));
}

/** Reads the witness's record of every group, and changes nothing. */
export function witnessRecordFindings(parts: PreflightParts): Promise<ReportedFinding[]> {
  const { witness, groups } = parts.config;
  if (witness === undefined) return Promise.resolve([]);
  const { name, options } = witness;
  return executeAll(
    parts,
    groups.map(({ name: group }) => ({
      name,
      group,
      withinMs: CHECK_TIMEOUT_MS,
      work: (signal) => recordFindings(parts, group, parts.context({ name, options, group }, signal)),
    })),
  );
}

async function executeAll(parts: ResourceParts, checks: readonly Check[]): Promise<ReportedFinding[]> {
  const found: ReportedFinding[][] = checks.map(() => []);
  let next = 0;
  const worker = async () => {
    for (let at = next++; at < checks.length; at = next++) found[at] = await execute(parts, checks[at]!);
  };
  await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_CHECKS, checks.length) }, worker));
  return found.flat();
}

async function execute(parts: ResourceParts, { name, group, withinMs, work }: Check): Promise<ReportedFinding[]> {
  try {
    const findings: unknown = await parts.bounded(withinMs, work);
    if (!Array.isArray(findings) || !findings.every(isFinding)) {
      throw new TypeError(
        `can't check "${name}": its plugin's preflight must return a list of findings with a status, subject and ` +
          "message",
      );
    }
    return findings.slice(0, MAX_FINDINGS).map(({ missing: _, ...finding }) => ({ ...finding, group }));
  } catch (thrown) {
    const late = isTimeout(thrown);
    const finding = late
      ? unknownFinding(
        name,
        FAULT_CODES.timeout,
        `the preflight check of "${name}" did not finish in time: ${thrown.message}`,
      )
      : findingOfThrown(name, thrown);
    return [{ ...finding, group }];
  }
}

function resources(parts: ResourceParts): Check[] {
  const groups = parts.config.groups.filter(({ servers }) => servers.includes(parts.server));
  return groups.flatMap((group) =>
    group.resources.flatMap((resource, index) => {
      const { name, plugin, options } = resource;
      const { preflight } = plugin;
      if (preflight === undefined) return [];
      const all = group.resources.map((other) => ({
        type: other.type,
        options: { ...other.options.get(parts.server) },
      }));
      const subject = { name, options, group: group.name, below: all.slice(0, index), above: all.slice(index + 1) };
      return [{
        name,
        group: group.name,
        withinMs: CHECK_TIMEOUT_MS,
        work: (signal: AbortSignal) =>
          withGroupStorage(parts, resource, () => preflight.call(plugin, parts.context(subject, signal))),
      }];
    })
  );
}

/**
 * Returns the checks of the monitors. A companion (a monitor that Baton adds for a resource) is covered by its
 * resource's check. A monitor that runs only where its target is active would find nothing, so it is skipped unless it
 * has a preflight.
 */
function monitors(parts: PreflightParts): Check[] {
  return parts.config.monitors.flatMap((monitor) => {
    const { name, plugin, options, companion, timing, timeoutMs, servers } = monitor;
    if (companion || (servers !== undefined && !servers.includes(parts.server))) return [];
    if (!options.has(parts.server)) return [];
    const subject = { name, options };
    const { preflight } = plugin;
    if (preflight === undefined && timing === "active") return [];
    return [{
      name,
      group: null,
      withinMs: preflight === undefined ? Math.min(CHECK_TIMEOUT_MS, timeoutMs) : CHECK_TIMEOUT_MS,
      work: async (signal: AbortSignal) =>
        preflight === undefined
          ? [findingOfVerdict(name, await plugin.check(parts.context(subject, signal)))]
          : await withGroupStorage(parts, monitor, () => preflight.call(plugin, parts.context(subject, signal))),
    }];
  });
}

function votes(parts: PreflightParts): Check[] {
  const { quorum, witness } = parts.config;
  const tieBreakers = quorum.map(({ name, plugin, options, timeoutMs }): Check => ({
    name,
    group: null,
    withinMs: plugin.preflight === undefined ? timeoutMs : CHECK_TIMEOUT_MS,
    work: async (signal) => {
      const context = parts.context({ name, options }, signal);
      return plugin.preflight === undefined
        ? [findingOfVerdict(name, await plugin.probe(context))]
        : await plugin.preflight(context);
    },
  }));
  if (witness?.plugin.preflight === undefined) return tieBreakers;
  const { name, options, plugin } = witness;
  const work = (signal: AbortSignal) => plugin.preflight!(parts.context({ name, options }, signal));
  return [...tieBreakers, { name, group: null, withinMs: CHECK_TIMEOUT_MS, work }];
}

function fences(parts: PreflightParts): Check[] {
  const { fence, servers } = parts.config;
  if (fence === undefined) return [];
  const subject: PreflightSubject = { name: "fence", options: fence.options };
  const { plugin } = fence;
  const own: Check[] = plugin.preflight === undefined ? [] : [{
    name: "fence",
    group: null,
    withinMs: CHECK_TIMEOUT_MS,
    work: (signal) => plugin.preflight!(parts.context(subject, signal)),
  }];
  const others = servers.map(({ name }) => name).filter((name) => name !== parts.server);
  return [
    ...own,
    ...others.map((target): Check => ({
      name: `fence of ${target}`,
      group: null,
      withinMs: CHECK_TIMEOUT_MS,
      work: async (signal) => [
        findingOfVerdict(`fence of ${target}`, await plugin.ready(parts.fenceContext(subject, target, signal))),
      ],
    })),
  ];
}

function isFinding(value: unknown): value is Finding {
  const { status, code, subject, message, remedy } = (value ?? {}) as Partial<Finding>;
  return ["ok", "warning", "error", "unknown"].includes(status ?? "") && (code === null || typeof code === "number") &&
    [subject, message, remedy].every((text) => typeof text === "string");
}

/** Returns true when the configuration uses EC2 on any server. */
export function usesEc2(config: ClusterConfig): boolean {
  return allPermissions(config).some(({ action }) => action.startsWith("ec2:"));
}

/** Returns true when the configuration uses any AWS service, such as S3 for a witness. */
export function usesAws(config: ClusterConfig): boolean {
  return allPermissions(config).length > 0;
}

/** Returns the IAM permissions that all plugins in the configuration need, with the options of every server. */
export function allPermissions(config: ClusterConfig) {
  const { groups, monitors, quorum, witness, fence, aws } = config;
  const used = [
    ...groups.flatMap(({ resources }) => resources),
    ...monitors,
    ...quorum,
    ...(witness === undefined ? [] : [witness]),
    ...(fence === undefined ? [] : [fence]),
  ];
  return [
    ...used.flatMap(({ plugin, options }) => [...options.values()].flatMap((one) => plugin.permissions?.(one) ?? [])),
    ...aws.watchInstances
      ? [onAllResources("ec2:DescribeInstanceStatus", "monitoring the instance status of the other servers")]
      : [],
  ];
}

// Checks that this version can read a witness record, and that the record belongs to this cluster. Two clusters with
// the same name, store and prefix would mistake each other's records for their own. A record normally has a mark that
// identifies its cluster. One written by release 0.1.0 has none, so only the name of its holder can reveal a foreign
// cluster.

/** Checks the witness record of a group, without writing. */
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
    const message = `can't read the record ${key} from the witness: ` +
      finding.message;
    return [{ ...finding, status: "unknown", message }];
  }
  if (text === undefined) return [];
  const read = readRecord(text);
  if ("problem" in read) {
    return [errorFinding(
      context.name,
      FAULT_CODES.requestFailed,
      `this Baton version can't read the witness record ${key} (${read.problem}), so no server would get the ` +
        `witness's vote to run ${group}`,
      "Baton stores each group's owner as a record in S3, DynamoDB or etcd. If another version of Baton wrote this " +
        "record, use that version. If another program wrote it, stop all agents and delete the record",
    )];
  }
  const isOwn = read.mark === undefined ? null : isOwnMark?.(read.mark);
  const wrong = foreignHolder({ ...read, isOwn }, cluster, group, servers.map(({ name }) => name));
  if (wrong === undefined) return [];
  return isOwn === undefined
    ? [warningFinding(context.name, FAULT_CODES.foreign, wrong, UNKNOWN_MARK_REMEDY)]
    : [errorFinding(context.name, FAULT_CODES.foreign, wrong, FOREIGN_REMEDY)];
}
