/**
 * A fixture for Baton's EC2 client against the sandbox, configured explicitly or, as in an agent, by the environment.
 */
import assert from "node:assert/strict";
// Import the SDK before any call's deadline starts: on a busy machine, loading it takes longer than the call timeout.
import "../../../core/aws/sdk.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import type { Ec2 } from "../../../core/aws/ec2.ts";
import { Ec2Sdk, type Ec2SdkSettings } from "../../../core/aws/ec2_sdk.ts";
import type { AwsInstead } from "../../../core/aws/proxy_settings.ts";
import { Fault } from "../../../core/base/fault.ts";
import { accessTo } from "../conformance/sandbox_access.ts";
import { withEnv } from "../environment/variables.ts";
import { type Sandbox, type SandboxOptions, startSandbox, type Topology, vipTopology } from "../../../sandbox/mod.ts";

/** The arguments of a test. */
export interface Bench {
  sandbox: Sandbox;
  sdk: Ec2Sdk;
  /** A client that is not bound to a lease. */
  ec2: Ec2;
  /** Bound to a lease with this many milliseconds left. */
  leased(remainingMs: () => number): Ec2;
  /** A signal that doesn't abort. */
  signal: AbortSignal;
}

/** Runs `test` with a sandbox and one shared client of server1, then closes both. */
export async function withBench(
  test: (bench: Bench) => Promise<void>,
  settings: {
    topology?: Topology;
    options?: SandboxOptions;
    sdk?: Partial<Ec2SdkSettings>;
    /** Overrides for the sandbox's endpoints. */
    instead?: Partial<AwsInstead>;
    /** If set, the client finds the sandbox through the environment, with these extra variables (null unsets one). */
    env?: Record<string, string | null>;
  } = {},
): Promise<void> {
  const sandbox = await startSandbox(settings.topology ?? vipTopology(), settings.options);
  const { env } = settings;
  const way = env === undefined ? { way: accessTo(sandbox, "server1", settings.instead) } : {};
  // Long enough for a busy machine. A test about a deadline sets its own.
  const sdk = new Ec2Sdk({ callTimeoutMs: 10_000, ...way, ...settings.sdk });
  const { signal } = new AbortController();
  try {
    await withEnv(env === undefined ? {} : { ...sandbox.env("server1"), AWS_DEFAULT_REGION: null, ...env }, () =>
      test({
        sandbox,
        sdk,
        ec2: createEc2(sdk),
        leased: (leaseRemainingMs) => createEc2(sdk, { leaseRemainingMs }),
        signal,
      }));
  } finally {
    sdk.close();
    await sandbox.close();
  }
}

/** Expects that a call ends with a `Fault`; resolves with it. */
export async function faultOf(call: Promise<unknown>): Promise<Fault> {
  const error = await call.then((value) => value, (reason: unknown) => reason);
  assert(error instanceof Fault, `expected a Fault, got ${JSON.stringify(error)} ${error}`);
  return error;
}
