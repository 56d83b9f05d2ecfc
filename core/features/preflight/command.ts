/**
 * `baton check --here` and `baton check --all`: runs a preflight, which tests whether a server could run its groups, on
 * this server or on all servers, and prints the findings.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { readKeys } from "../../agent/keys/key.ts";
import type { PreflightState, ReportedFinding } from "../../agent/reports.ts";
import { ClusterMark } from "../../agent/votes/cluster_mark.ts";
import { printResult } from "../../cli/result.ts";
import { renderReadiness } from "../../cli/status/details.ts";
import { folded, styleFor } from "../../base/style.ts";
import { slowWriteMs } from "../../cluster/votes/state_disk.ts";
import { Contexts } from "../../agent/contexts.ts";
import { bounded } from "../../base/deadline.ts";
import { identify } from "../../agent/identity.ts";
import { readRecord } from "../../agent/votes/witness_record.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { DropIns } from "../../drop_ins/drop_ins.ts";
import { createOs } from "../../os/mod.ts";
import { unknownFinding } from "../../plugin/finding.ts";
import { latencyText, type MachineLatency, measureLatency, sustainableDetectionMs } from "./latency.ts";
import type { PreflightParts } from "./parts.ts";
import { usesEc2, witnessRecordFindings } from "./plugins.ts";
import { readinessOf } from "./report.ts";
import { runPreflight } from "./run.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { AgentClient, type Status } from "../../cli/agent_client.ts";
import { printMessage, WorkError } from "../../cli/command.ts";
import { openConfig, SILENT_LOG } from "../../cli/config_file.ts";
import { type Options, SYSTEM_FILE } from "../../cli/options.ts";
import { withStoredFiles } from "./stored_files.ts";
import { trustDropIn, trustFile, trustSudoUser } from "../../cli/trust.ts";
import { WaitReporter } from "../../cli/waiting.ts";
import { VERSION } from "../../cli/version.ts";
import { exitStatus, renderReport } from "./text.ts";

/** The timeout for determining which server this is. */
const IDENTIFY_TIMEOUT_MS = 10_000;
/** The timeout for the agent's response to a preflight request, which may cover all servers. */
const PREFLIGHT_TIMEOUT_MS = 90_000;

/** `baton check --here` and `--all`. Returns the exit status. */
export async function checkServers(options: Options): Promise<number> {
  const all = options.boolean("all");
  const config = await openConfig(options.args[0] ?? options.string("config"));
  const named = { ...options, string: (name: string) => name === "config" ? config.path : options.string(name) };
  const found = all ? await preflightAll(config, named) : await preflightHere(config, named);
  const pace = all ? undefined : await measureLatency([config.stateDir, dirname(config.stateDir)]);
  return printPreflight(config, found, pace, options);
}

function printPreflight(
  config: ClusterConfig,
  found: PreflightState,
  pace: MachineLatency | undefined,
  options: Options,
): number {
  const all = options.boolean("all");
  const reports = [...(found.own ? [found.own] : []), ...(all ? Object.values(found.peers) : [])];
  // Nothing is known about a server whose agent did not respond, so the result can't be "all ok".
  const silent = all ? config.servers.filter(({ name }) => !reports.some(({ server }) => server === name)) : [];
  const data = { reports, silent: silent.map(({ name }) => name), readiness: found.readiness };
  printResult(options, { ...data, ...pace && { pace: { ...pace, detectionMs: sustainableDetectionMs(pace) } } }, () => {
    const style = styleFor(Deno.stdout.isTerminal());
    const known = found.readiness.filter(({ server }) => all || server === found.own?.server);
    return [
      ...reports.flatMap((report) => renderReport(report, style)).map((line) => folded(line)),
      ...silent.map(({ name }) => folded(`${style.bold(name)}: ${style.warn("its agent did not respond")}`)),
      ...pace ? [folded(latencyText(pace, config.timing.detectionMs))] : [],
      ...renderReadiness(known, style),
    ].join("\n");
  });
  return Math.max(exitStatus(reports), silent.length > 0 ? 1 : 0);
}

/** Runs a preflight of this server: through its agent, which has more information, or else without one. */
export async function preflightHere(config: ClusterConfig, options: Options): Promise<PreflightState> {
  const { client, status } = await runningAgent(config, options) ?? {};
  if (status && !runsConfig(status, config)) {
    printMessage(`The agent runs another configuration, so ${config.path} is checked without the other servers.`);
  } else if (client !== undefined) {
    try {
      const found = await requestPreflight(client, false);
      // The agent checks only whether its own version can read the witness's records, so check them for this version
      // too.
      const other = found.own !== null && found.own.version !== VERSION ? found.own.server : undefined;
      return await withStoredFiles(config, found, other === undefined ? [] : await readRecords(config, other));
    } catch (error) {
      if (!(error instanceof WorkError)) throw error;
      printMessage(`warning: the request to the agent failed, so the checks run without it: ${error.message}`);
    }
  }
  // The installed configuration must pass the same ownership checks as in the agent, so don't trust the sudo user for
  // it.
  if (resolve(config.path) !== SYSTEM_FILE) await trustSudoUser();
  const waiting = new WaitReporter(options.boolean("json"));
  const found = await waiting.for(
    "the preflight checks of this server",
    () => preflightAlone(config.path, options, status),
  );
  return await withStoredFiles(config, found, []);
}

/** Runs a preflight on all servers through their agents. Throws a {@linkcode WorkError} when no agent runs here. */
export async function preflightAll(config: ClusterConfig, options: Options): Promise<PreflightState> {
  const { client, status } = await runningAgent(config, options) ?? {};
  if (client === undefined) {
    throw new WorkError(
      "checking all servers requires a running agent of this cluster on this machine; use --here on each server",
      FAULT_CODES.noAgent,
    );
  }
  if (status && !runsConfig(status, config)) {
    throw new WorkError(
      `the agents can check only the configuration that they run, and ${config.path} differs from it. To test it on ` +
        `all servers, run baton apply ${config.path} --dry-run`,
    );
  }
  return await requestPreflight(client, true);
}

/** Returns whether the agent runs this configuration, or is about to. */
function runsConfig({ configDigest, file }: Status, { digest }: ClusterConfig): boolean {
  return configDigest === undefined || digest === configDigest || digest === file?.digest;
}

async function requestPreflight(client: AgentClient, all: boolean): Promise<PreflightState> {
  const what = all ? "the preflight checks of all servers" : "the preflight checks of this server";
  return await client.post("preflight", { all }, { timeoutMs: PREFLIGHT_TIMEOUT_MS, what }) as PreflightState;
}

/**
 * Returns the agent at the configured address, unless it belongs to another cluster or, in a test, is another server.
 */
async function runningAgent(
  config: ClusterConfig,
  options: Options,
): Promise<{ client: AgentClient; status: Status } | undefined> {
  const client = await AgentClient.find(options);
  try {
    const status = await client.status(), { cluster, server } = status;
    const wanted = options.string("server");
    return cluster === config.cluster && (wanted === undefined || wanted === server) ? { client, status } : undefined;
  } catch (error) {
    if (error instanceof WorkError) return undefined;
    throw error;
  }
}

/**
 * Runs a preflight of this server without its agent. `agentStatus` is the status of an agent that is nevertheless
 * running here.
 */
export function preflightAlone(path: string, options: Options, agentStatus?: Status): Promise<PreflightState> {
  return withParts(path, options.string("server") ?? agentStatus?.server, async (parts, contexts) => {
    const { config, server } = parts;
    if (usesEc2(config)) await contexts.warmUp(new AbortController().signal);
    const isOnline = (group: string): boolean =>
      agentStatus!.view.groups.some(({ name, status }) => name === group && status === "online");
    const own = await runPreflight({ ...parts, ...agentStatus && { isOnline } });
    const groups = config.groups.filter(({ servers }) => servers.includes(server));
    return { own, peers: {}, readiness: groups.map(({ name }) => readinessOf(name, server, own)) };
  });
}

/** Reads the witness's records with this version, and with the privileges of this command. */
async function readRecords({ path, witness }: ClusterConfig, server: string): Promise<ReportedFinding[]> {
  if (witness === undefined) return [];
  try {
    return await withParts(path, server, witnessRecordFindings);
  } catch (thrown) {
    const message = `can't check whether this version of Baton can read the quorum data in S3, DynamoDB or etcd: ${
      (thrown as Error).message
    }`;
    const remedy = "run the command again as the user that runs the agent";
    return [{ ...unknownFinding(witness.name, FAULT_CODES.requestFailed, message, remedy), group: "*" }];
  }
}

type Work<Result> = (parts: PreflightParts, contexts: Contexts) => Promise<Result>;

/**
 * Runs `work` with the inputs for a preflight without an agent. The file must be trusted, because a preflight may run
 * the programs that it names with the privileges of this command.
 */
async function withParts<Result>(path: string, named: string | undefined, work: Work<Result>): Promise<Result> {
  await trustFile(path);
  const dropIns = new DropIns({ log: () => SILENT_LOG, trust: trustDropIn });
  try {
    return await withLocalParts(await openConfig(path, dropIns), named, work);
  } finally {
    await dropIns.close();
  }
}

async function withLocalParts<Result>(
  config: ClusterConfig,
  named: string | undefined,
  work: Work<Result>,
): Promise<Result> {
  const os = await createOs();
  const nics = await os.nics(AbortSignal.timeout(IDENTIFY_TIMEOUT_MS));
  const addresses = nics.flatMap((nic) => nic.addresses.map(({ ip }) => ip));
  const server = identify(config.servers, { hostname: os.hostname(), addresses }, named);
  const { signal } = new AbortController();
  const contexts = new Contexts(server, os, config.aws, () => SILENT_LOG, () => 0);
  const keys = await readKeys(config.keyFile).catch(() => []);
  const marks = await ClusterMark.open(() => config, () => keys, true);
  try {
    return await work({
      config,
      server,
      version: VERSION,
      os,
      thorough: true,
      run: 1,
      bootMs: null,
      slowDiskMs: slowWriteMs(config.timing),
      peers: undefined,
      context: (subject, within) => contexts.preflight(subject, true, within),
      fenceContext: (subject, target, within) => contexts.fence(subject, target, within),
      inspection: () => contexts.inspection(),
      discovery: contexts.discovery,
      readRecord,
      isOwnMark: (mark) => marks.isOwn(mark),
      bounded: (ms, task) => bounded(signal, ms, task),
    }, contexts);
  } finally {
    contexts.close();
  }
}
