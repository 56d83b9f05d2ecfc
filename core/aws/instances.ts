/**
 * Converts EC2 instances from the SDK's types to Baton's, and interprets EC2's responses to StopInstances.
 *
 * @module
 */
import type { Instance, InstanceState as SdkState, InstanceStateChange } from "@aws-sdk/client-ec2";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { InstanceState, InstanceStateName, StopAnswer, StopOptions } from "./ec2.ts";
import { type AwsFailure, classify } from "./failure.ts";

const STATES: readonly InstanceStateName[] = [
  "pending",
  "running",
  "stopping",
  "stopped",
  "shutting-down",
  "terminated",
];

/** Converts an instance. `spot` is the kind of its Spot request, if it has one. */
export function instanceStateOf(instance: Instance, spot?: SpotKind): InstanceState {
  return {
    ...stoppable(instance, spot),
    id: instance.InstanceId ?? "",
    name: stateName(instance.State),
    reason: instance.StateReason?.Message ?? instance.StateTransitionReason ?? "",
    instanceType: instance.InstanceType ?? "",
  };
}

/** The type of a Spot request, or why it could not be determined. */
export type SpotKind = { type: string } | { unknown: string };

/** Returns why EC2 can't stop an instance, if there is a reason. A dry run would test only the permission. */
function stoppable(instance: Instance, spot: SpotKind | undefined): Pick<InstanceState, "unstoppable" | "doubt"> {
  if (instance.RootDeviceType === "instance-store") {
    return { unstoppable: "the instance has an instance store root device, so it can only be terminated, not stopped" };
  }
  if (spot === undefined) return {};
  if ("unknown" in spot) {
    return {
      doubt: "fencing may still fail. The instance is a Spot instance, which EC2 can stop only if its Spot request " +
        `is persistent. Baton could not check the request type: ${spot.unknown}`,
    };
  }
  if (spot.type === "persistent") return {};
  return { unstoppable: `a Spot instance with a ${spot.type} request can only be terminated, not stopped` };
}

/** Returns the states that EC2 reports for an accepted stop. Throws if the response does not contain the instance. */
export function stopAccepted(instanceId: string, changes: InstanceStateChange[] | undefined): StopAnswer {
  const change = changes?.find(({ InstanceId }) => InstanceId === instanceId);
  if (change === undefined) {
    throw new Fault(FAULT_CODES.requestFailed, `the response to StopInstances does not list ${instanceId}`, {
      symptom: "answer-strange",
      uncertain: true,
    });
  }
  return { kind: "accepted", previous: stateName(change.PreviousState), current: stateName(change.CurrentState) };
}

/** Converts an error that the caller can act on into a `StopAnswer`. Returns undefined for any other failure. */
export function stopRefusal(error: unknown, how: StopOptions): StopAnswer | undefined {
  const failure = error instanceof Fault ? classify(error.cause) : undefined;
  if (failure === undefined) return undefined;
  if (how.dryRun && failure.code === "DryRunOperation") return { kind: "would-stop" };
  if (how.skipOsShutdown && isSkipUnsupported(failure)) return { kind: "skip-refused", message: failure.message };
  return undefined;
}

/**
 * Returns true when EC2 refuses to skip the shutdown of the operating system. Stop protection has the same error code,
 * so the message decides. "Not supported" can't refer to a plain stop, which every instance with an EBS volume
 * supports.
 */
function isSkipUnsupported({ kind, code, message }: AwsFailure): boolean {
  if (kind !== "refused" && kind !== "invalid") return false;
  return /skip.?os.?shutdown/i.test(message) || code === "UnsupportedOperation";
}

/** Converts the state of an instance. */
export function stateName(state: SdkState | undefined): InstanceStateName {
  return STATES.find((name) => name === state?.Name) ?? "unknown";
}
