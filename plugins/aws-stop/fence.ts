/**
 * The `aws-stop` fence: stops the EC2 instance of another server, and waits until EC2 reports it as stopped.
 *
 * @module
 */
import type { Ec2, InstanceState, StopAnswer } from "../../core/aws/ec2.ts";
import type { FenceContext, FencePlugin } from "../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import { ec2Arn, onAllResources } from "../../core/plugin/permission.ts";
import { isForbidden } from "../../core/aws/failure.ts";
import { type AwsStopOptions, checkIdentity, unknownInstance } from "./instances.ts";
import { INSTANCE } from "../lib/aws_options.ts";
import { together } from "../../core/base/deadline.ts";
import { AwsFence } from "./stopping.ts";

const awsStop: FencePlugin<AwsStopOptions> = {
  kind: "fence",
  description:
    "Fences an unreachable server by stopping its EC2 instance. The server counts as off only after EC2 confirms it.",
  options: {
    instance: INSTANCE,
    skipOsShutdown: {
      type: "string",
      default: "auto",
      oneOf: ["auto", "always", "never"],
      description:
        "whether to skip the operating system's shutdown, which can save minutes; auto: skip it if the instance type " +
        "allows",
    },
    pollInterval: {
      type: "duration",
      default: "2s",
      min: 100,
      max: 60_000,
      description: "interval between checks of the instance state while waiting for the instance to stop",
    },
  },
  defaults: { intervalMs: 300_000, timeoutMs: 300_000 },

  async prepare(context) {
    const ec2 = await context.ec2();
    // Loads the SDK and fetches the credentials long before they are needed.
    await ec2.instanceState(context.options.instance, { signal: context.signal });
  },

  async ready(context) {
    try {
      return await readiness(await context.ec2(), context);
    } catch (error) {
      if (!(error instanceof Fault) || !isForbidden(error)) throw error;
      // For a monitor, a denied call is inconclusive. Here the permission is what is being tested, so it is an error.
      return faultVerdict(new Fault(error.code, error.message, { symptom: error.symptom, remedy: error.remedy }));
    }
  },

  permissions: ({ instance }) => [
    onAllResources("ec2:DescribeInstances", "checking whether a fenced instance has stopped"),
    { action: "ec2:StopInstances", resources: [ec2Arn(`instance/${instance}`)], purpose: "fencing" },
  ],

  async stop(context) {
    await checkIdentity(context);
    return await new AwsFence(await context.ec2(), context).confirmed();
  },
};

export default awsStop;

async function readiness(ec2: Ec2, context: FenceContext<AwsStopOptions>): Promise<Verdict> {
  const { options, targetOptions: { instance }, signal, target } = context;
  await checkIdentity(context);
  const [own, other] = await together([
    ec2.instanceState(options.instance, { signal }),
    ec2.instanceState(instance, { signal }),
  ]);
  if (own === null) throw unknownInstance(options.instance, context.server);
  if (other === null) throw unknownInstance(instance, target);
  if (other.name === "terminated" || other.name === "shutting-down") return replaced(other, target);
  if (other.unstoppable !== undefined) return cannotBeStopped(other, target);
  const skip = options.skipOsShutdown !== "never";
  let answer = await ec2.stopInstance(instance, { force: true, skipOsShutdown: skip, dryRun: true }, { signal });
  const slow = answer.kind === "skip-refused";
  if (slow && options.skipOsShutdown === "auto") {
    answer = await ec2.stopInstance(instance, { force: true, skipOsShutdown: false, dryRun: true }, { signal });
  }
  const verdict = dryRunVerdict(answer, other, slow);
  if (verdict.status !== "normal" || other.doubt === undefined) return verdict;
  return {
    status: "warning",
    code: FAULT_CODES.requestFailed,
    symptom: "not-stoppable",
    message: `${verdict.message}, but ${other.doubt}`,
  };
}

function cannotBeStopped({ id, unstoppable }: InstanceState, target: string): Verdict {
  return {
    status: "error",
    code: FAULT_CODES.requestFailed,
    symptom: "not-stoppable",
    message: `EC2 can't stop ${id} (server ${target}): ` +
      `${unstoppable}. Use another fence type, or an instance that EC2 can stop ` +
      "(EBS root volume, and either On-Demand or persistent Spot)",
  };
}

function replaced({ id, name }: InstanceState, target: string): Verdict {
  return {
    status: "error",
    code: FAULT_CODES.requestFailed,
    symptom: "not-stoppable",
    message:
      `${id} (server ${target}) is ${name} and will never run again; if a new instance has replaced it, update the ` +
      `option \`instance\` for ${target} in cluster.yaml`,
  };
}

function dryRunVerdict(answer: StopAnswer, { id, name, instanceType }: InstanceState, slow: boolean): Verdict {
  switch (answer.kind) {
    case "would-stop":
      return normal(
        slow
          ? `the target instance ${id} is ${name}, and Baton has permission to stop it; the instance type ` +
            `${instanceType} can't skip the operating system's shutdown, which may take minutes`
          : `the target instance ${id} is ${name}, and Baton has permission to stop it`,
      );
    case "skip-refused":
      return {
        status: "error",
        code: FAULT_CODES.requestFailed,
        symptom: "not-stoppable",
        message:
          `${id} (${instanceType}) can't be stopped without shutting down its operating system: ${answer.message}; ` +
          "set skipOsShutdown to auto",
      };
    case "accepted":
      return {
        status: "error",
        code: FAULT_CODES.internal,
        symptom: "answer-strange",
        message: `the EC2 endpoint executed a dry run as a real stop: ${id} was ${answer.previous} and is now ` +
          `${answer.current}; this endpoint can't be used for fencing`,
      };
  }
}
