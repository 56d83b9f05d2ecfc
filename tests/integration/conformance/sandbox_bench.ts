/**
 * Like the fixture in `bench.ts`, but with the AWS sandbox and the real SDK instead of the in-memory EC2. Tests run as
 * server2 of the guide's example clusters, which takes over from server1.
 *
 * @module
 */
import { join } from "node:path";
// Import the SDK before any call's deadline starts: on a busy machine, loading it takes longer than the call timeout.
import "../../../core/aws/sdk.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { createContext } from "../../../core/plugin/context.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import type { PluginMemory } from "../../../core/plugin/helpers.ts";
import { type Sandbox, type SandboxOptions, startSandbox, type Topology } from "../../../sandbox/mod.ts";
import { accessTo } from "./sandbox_access.ts";

/** Name of the server the tests run on. */
const SELF = "server2";

/** For calls that get a response. Generous, because the machine may be busy. */
const CALL_TIMEOUT_MS = 60_000;
/** For calls that never get a response. Short, because tests wait for it to expire. */
const HANGING_CALL_TIMEOUT_MS = 400;

/** A sandbox, a simulated machine whose NIC is the server's ENI, and contexts. */
export interface SandboxBench extends AsyncDisposable {
  sandbox: Sandbox;
  os: SimulatedOs;
  directory: string;
  /** The ENI of the server, and the one of the other server. */
  eni: string;
  peerEni: string;
  /** The warnings that plugins logged. */
  warnings: string[];
  context(options: Record<string, unknown>, signal?: AbortSignal): PluginContext<Record<string, unknown>>;
  /** Makes calls of this action hang. */
  hang(action: string): void;
  cutOff(): void;
}

/** Makes a bench on `topology`. */
export async function createSandboxBench(topology: Topology, options: SandboxOptions = {}): Promise<SandboxBench> {
  const [peer, self] = topology.servers;
  if (peer === undefined || self === undefined) throw new Error("the topology needs two servers");
  const sandbox = await startSandbox(topology, options);
  const warnings: string[] = [];
  const directory = await Deno.makeTempDir({ prefix: "baton-sandbox-bench-" });
  await Deno.mkdir(join(directory, "nics", "eth0", "addresses"), { recursive: true });
  await Deno.writeTextFile(join(directory, "nics", "eth0", "mac"), self.mac);
  const os = new SimulatedOs(directory, () => {});
  const way = accessTo(sandbox, SELF);
  const settings = { callTimeoutMs: CALL_TIMEOUT_MS, way };
  const sdk = new Ec2Sdk(settings);
  const fail = (fault: Parameters<typeof sandbox.faults.add>[0]) => {
    settings.callTimeoutMs = HANGING_CALL_TIMEOUT_MS;
    sandbox.faults.add(fault);
  };
  const imds = createImds({ endpoint: sandbox.imdsEndpoint(SELF) });
  // Fetch the credentials now, so that this does not count against a short call timeout.
  await sdk.prepare(new AbortController().signal);
  const memory: PluginMemory = new Map();
  return {
    sandbox,
    os,
    directory,
    eni: self.eniId,
    peerEni: peer.eniId,
    warnings,
    context: (options, signal = new AbortController().signal) =>
      createContext({
        options,
        name: "thing1",
        server: SELF,
        group: "group1",
        signal,
        log: { debug() {}, info() {}, warn: (message) => void warnings.push(message) },
        os,
        memory,
        ec2: () => Promise.resolve(createEc2(sdk)),
        imds,
        way,
      }),
    hang: (action) => fail({ kind: "hang", server: SELF, action }),
    cutOff: () => fail({ kind: "unreachable", server: SELF }),
    [Symbol.asyncDispose]: async () => {
      sdk.close();
      await sandbox.close();
      await Deno.remove(directory, { recursive: true });
    },
  };
}
