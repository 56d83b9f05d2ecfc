/** A fixture for preflight tests: the guide's two clusters in the AWS sandbox, as the standby server2 sees them. */
import assert from "node:assert/strict";
import { join } from "node:path";
// Import the SDK before any call's deadline starts: on a busy machine, loading it takes longer than the call timeout.
import "../../../core/aws/sdk.ts";
import type { PreflightReport, ReportedFinding } from "../../../core/agent/reports.ts";
import { bounded } from "../../../core/base/deadline.ts";
import { Contexts } from "../../../core/agent/contexts.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import type { FindingStatus } from "../../../core/plugin/finding.ts";
import type { PeerSurvey } from "../../../core/features/preflight/peers.ts";
import { runPreflight } from "../../../core/features/preflight/run.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { accessTo } from "../conformance/sandbox_access.ts";
import { setEnv } from "../environment/variables.ts";
import type { RoleSpec } from "../../../sandbox/roles.ts";
import { eipTopology, type Sandbox, startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { readRecord } from "../../../core/agent/votes/witness_record.ts";
import { inDirectory } from "../../kit/directory.ts";
import { masked } from "../messages.ts";

export const SELF = "server2";
const NAT = "10.0.10.100";

/** The faults to inject before the preflight. */
export interface Breakage {
  /** Text replacements in cluster.yaml. */
  file?: [string, string][];
  /** Actions that the role may use. */
  allow?: string[];
  /** Roles of other accounts, by their ARNs. */
  roles?: Record<string, RoleSpec>;
  /** If set, the agent finds the sandbox through the environment, with these extra variables. */
  env?: Record<string, string>;
  /** Changes the cloud or the machine. */
  world?: (bench: PreflightBench) => void | Promise<void>;
}

/** A cluster in the sandbox, and the machine of server2. */
export interface PreflightBench {
  sandbox: Sandbox;
  config: ClusterConfig;
  os: SimulatedOs;
  contexts: Contexts;
  /** Holds cluster.yaml, baton.key, start.sh, state and machine. */
  directory: string;
  run(more?: { peers?: PeerSurvey; bootMs?: number; thorough?: boolean }): Promise<PreflightReport>;
}

/** The `cluster.yaml`, with the actions of every AWS type in it. */
function clusterFile(kind: "vip" | "eip"): string {
  const [a, b] = (kind === "vip" ? vipTopology() : eipTopology()).servers;
  const resource = kind === "vip"
    ? "awsvip1: { type: aws-vip, ip: 10.1.0.20, vpc: vpc-1234abcd"
    : "awseip1: { type: aws-eip, allocation: eipalloc-1234abcd";
  return `cluster: ${kind}
key: baton.key
state: state
aws: { region: ap-northeast-1, timeout: 3s }
servers:
  server1: { interconnect: ${a!.privateIp} }
  server2: { interconnect: ${b!.privateIp} }
quorum: { nat: { type: ping, addresses: [${NAT}], pingTimeout: 50ms } }
fence: { type: aws-stop, instance: ${a!.instanceId}, individually: { server2: { instance: ${b!.instanceId} } } }
groups:
  failover1:
    resources:
      app1: { type: script, start: [FOLDER/start.sh], stop: [sh, FOLDER/start.sh] }
      db1: { type: service, service: db }
      ${resource}, eni: ${a!.eniId}, individually: { server2: { eni: ${b!.eniId} } } }
monitors:
  awsazw1: { type: aws-az, timeout: 3s }
  ipw1: { type: ip, addresses: [${NAT}], pingTimeout: 50ms }
`;
}

/** Makes a cluster, breaks it, and hands it to `work`. */
export async function onBench(
  kind: "vip" | "eip",
  broken: Breakage,
  work: (bench: PreflightBench) => Promise<void>,
): Promise<void> {
  const topology = kind === "vip" ? vipTopology() : eipTopology();
  await inDirectory(async (directory) => {
    const sandbox = await startSandbox(topology, {
      ...(broken.allow ? { allow: { [SELF]: broken.allow } } : {}),
      ...(broken.roles ? { roles: broken.roles } : {}),
    });
    const restore = broken.env === undefined ? () => {} : setEnv({ ...sandbox.env(SELF), ...broken.env });
    const os = new SimulatedOs(join(directory, "machine"), () => {});
    let contexts: Contexts | undefined;
    try {
      await layOut(directory, topology.servers[1]!);
      const file = (broken.file ?? []).reduce((text, [from, to]) => {
        assert.ok(text.includes(from), `the file has no ${from}`);
        return text.replaceAll(from, to);
      }, clusterFile(kind)).replaceAll("FOLDER", directory);
      await Deno.writeTextFile(join(directory, "cluster.yaml"), file);
      const plugins = pluginLoader({ builtIns, dropInDirs: [] });
      const config = await loadConfig(join(directory, "cluster.yaml"), { plugins });
      if (broken.env === undefined) config.aws.way = { ...config.aws.way, ...accessTo(sandbox, SELF) };
      const made = contexts = new Contexts(SELF, os, config.aws, () => ({ debug() {}, info() {}, warn() {} }), () => 0);
      const bench: PreflightBench = {
        sandbox,
        config,
        os,
        contexts,
        directory,
        run: ({ peers, bootMs = null, thorough = true } = {}) =>
          runPreflight({
            readRecord,
            config,
            server: SELF,
            version: "1.0.0",
            os,
            thorough,
            run: 1,
            bootMs,
            // The speed of the test machine's disk must not cause a finding.
            slowDiskMs: Infinity,
            peers,
            context: (subject, signal) => made.preflight(subject, thorough, signal),
            fenceContext: (subject, target, signal) => made.fence(subject, target, signal),
            inspection: () => made.inspection(),
            bounded: (ms, look) => bounded(new AbortController().signal, ms, look),
          }),
      };
      await broken.world?.(bench);
      await work(bench);
    } finally {
      contexts?.close();
      await sandbox.close();
      restore();
    }
  });
}

async function layOut(directory: string, { mac, privateIp }: { mac: string; privateIp: string }): Promise<void> {
  for (const part of ["nics/eth0/addresses", "reach", "services"]) {
    await Deno.mkdir(join(directory, "machine", part), { recursive: true });
  }
  await Deno.writeTextFile(join(directory, "machine/nics/eth0/mac"), mac);
  await Deno.writeTextFile(join(directory, "machine/nics/eth0/addresses", privateIp), "");
  await Deno.writeTextFile(join(directory, "machine/reach", NAT), "1");
  await Deno.writeTextFile(join(directory, "machine/services/db"), "stopped");
  await Deno.writeTextFile(join(directory, "start.sh"), "#!/bin/sh\n", { mode: 0o755 });
  await Deno.writeTextFile(join(directory, "baton.key"), "0123456789".repeat(4), { mode: 0o600 });
}

/** The findings that are not ok. */
export function problemsOf({ findings }: PreflightReport): ReportedFinding[] {
  return findings.filter(({ status }) => status !== "ok");
}

/** The status, code and subject of a finding. */
export type Wanted = [status: FindingStatus, code: number, subject: string];

/** Asserts that the findings that are not ok are exactly `wanted`. Returns them as lines for a snapshot. */
export function assertFound(report: PreflightReport, ...wanted: Wanted[]): string[] {
  const found = problemsOf(report);
  const lines = found.map(({ status, code, subject, message, remedy }) =>
    masked(`${status} ${code} ${subject}: ${message}; ${remedy}`)
  ).sort();
  assert.deepEqual(
    found.map(({ status, code, subject }) => [status, code, masked(subject)]).sort(),
    wanted.toSorted(),
    `found:\n${lines.join("\n")}`,
  );
  return lines;
}
