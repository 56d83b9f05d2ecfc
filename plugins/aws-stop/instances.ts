/**
 * Checks of the configured instance IDs, which the `aws-stop` fence uses both to fence and to test its readiness.
 *
 * @module
 */
import type { FenceContext } from "../../core/plugin/contract.ts";
import { withDeadline } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";

/** Options of `aws-stop`. */
export interface AwsStopOptions {
  instance: string;
  skipOsShutdown: "auto" | "always" | "never";
  /** In milliseconds. */
  pollInterval: number;
}

/** The time limit for the metadata service to identify this server, in milliseconds. */
const IDENTITY_TIMEOUT_MS = 2_000;

/**
 * Throws a `Fault` if the configured instance IDs can't be right. A server that confuses its own instance with another
 * would stop itself, or would check the wrong instance to see whether it is being stopped. An unresponsive metadata
 * service is not an error.
 */
export async function checkIdentity(context: FenceContext<AwsStopOptions>): Promise<void> {
  const { options, targetOptions, server, target, signal, imds } = context;
  if (options.instance === targetOptions.instance) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `${server} and ${target} are configured with the same instance ${options.instance}`,
      {
        symptom: "not-stoppable",
        remedy: "set a different `instance` for each server under the key `individually`",
      },
    );
  }
  let actual: string;
  try {
    actual = await withDeadline(signal, IDENTITY_TIMEOUT_MS, (within) => imds.instanceId({ signal: within }));
  } catch (error) {
    signal.throwIfAborted();
    context.log.debug(`the metadata service did not return the id of this instance: ${String(error)}`);
    return;
  }
  if (actual === options.instance) return;
  throw new Fault(
    FAULT_CODES.requestFailed,
    `${server} runs on the instance ${actual}, but the option \`instance\` for ${server} is ${options.instance}`,
    { symptom: "not-stoppable", remedy: `set the option \`instance\` to ${actual} for ${server}` },
  );
}

/** Returns the fault for an instance that EC2 does not know. Such an instance counts neither as on nor as off. */
export function unknownInstance(instance: string, server: string): Fault {
  return new Fault(
    FAULT_CODES.requestFailed,
    `EC2 can't find the instance ${instance} (server ${server}) in this region; this does not prove that the server ` +
      "is off",
    {
      symptom: "not-stoppable",
      remedy: `correct aws.region or the option \`instance\` for ${server}; if the instance was terminated more than ` +
        `an hour ago, EC2 no longer lists it: verify the termination, then run: baton confirm-stopped ${server}`,
    },
  );
}
