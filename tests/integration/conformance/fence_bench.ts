/**
 * The fixture for fence plugins: a two-server cluster in the AWS sandbox, in which server2 fences server1.
 *
 * @module
 */
// Import the SDK before any call's deadline starts: on a busy machine, loading it takes longer than the call timeout.
import "../../../core/aws/sdk.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import type { AwsWay } from "../../../core/aws/proxy_settings.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { createContext, fenceContext } from "../../../core/plugin/context.ts";
import type { FenceContext } from "../../../core/plugin/contract.ts";
import type { PluginMemory } from "../../../core/plugin/helpers.ts";
import { type Region, type Sandbox, type SandboxOptions, startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { accessTo } from "./sandbox_access.ts";

/** The server that fences, and its target. */
export const FENCER = "server2";
const TARGET = "server1";

/** Short, because some tests wait for it to expire. */
const CALL_TIMEOUT_MS = 1_500;

/** A sandbox with two instances, and plugin contexts for the server that fences. */
export interface FenceBench extends AsyncDisposable {
  sandbox: Sandbox;
  directory: string;
  /** The settings with which the fencing server reaches the sandbox. */
  way: AwsWay;
  /** The log of the plugin, all levels. */
  logged: string[];
  own: Region["instances"][number];
  target: Region["instances"][number];
  /** The EC2 requests that change instances, excluding dry runs. */
  stops(): string[];
  context<Options>(options: Options, targetOptions: Options, signal?: AbortSignal): FenceContext<Options>;
}

/** Creates the fixture. With `givenKeys`, it uses static credentials instead of those from the metadata service. */
export async function createFenceBench(
  options: SandboxOptions & { givenKeys?: boolean } = {},
): Promise<FenceBench> {
  const topology = vipTopology();
  const sandbox = await startSandbox(topology, { instanceDelayMs: 160, skipShutdownDelayMs: 40, ...options });
  const directory = await Deno.makeTempDir({ prefix: "baton-fence-bench-" });
  const keys = { accessKeyId: "AKIAGIVENTOATEST", secretAccessKey: "not-a-secret" };
  const way = accessTo(sandbox, FENCER, options.givenKeys ? { credentials: () => Promise.resolve(keys) } : {});
  const sdk = new Ec2Sdk({ callTimeoutMs: CALL_TIMEOUT_MS, way });
  const imds = createImds({ endpoint: sandbox.imdsEndpoint(FENCER), timeoutMs: 2_000 });
  const os = new SimulatedOs(directory, () => {});
  const logged: string[] = [];
  const log = (text: string) => void logged.push(text);
  const instanceOf = (server: string) => {
    const { instanceId } = topology.servers.find(({ name }) => name === server)!;
    return sandbox.region.instances.find(({ id }) => id === instanceId)!;
  };
  const memory: PluginMemory = new Map();
  return {
    sandbox,
    directory,
    way,
    logged,
    own: instanceOf(FENCER),
    target: instanceOf(TARGET),
    stops: () =>
      sandbox.calls.list({ action: "StopInstances" }).filter(({ params }) => params.DryRun !== "true")
        .map(({ params, outcome }) => `${params["InstanceId.1"]} ${outcome}`),
    context: (own, other, signal = new AbortController().signal) =>
      fenceContext(
        createContext({
          options: own,
          name: "fence",
          server: FENCER,
          signal,
          log: { debug: log, info: log, warn: log },
          os,
          memory,
          ec2: () => Promise.resolve(createEc2(sdk, { fence: true })),
          imds,
          way,
        }),
        TARGET,
        other,
      ),
    [Symbol.asyncDispose]: async () => {
      sdk.close();
      await sandbox.close();
      await Deno.remove(directory, { recursive: true });
    },
  };
}
