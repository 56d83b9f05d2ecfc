/** The resource suite for `aws-ebs`. It is slow, because it waits for the real deadlines of calls to a silent EC2. */
import resource from "../../../plugins/aws-ebs/resource.ts";
import { createBench, VOLUME } from "../conformance/bench.ts";
import { resourceSuite } from "../conformance/resource_suite.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";
import { oneZone, optionsOf, volumeOf } from "./aws_ebs_bench.ts";

const never = new AbortController().signal;

resourceSuite("aws-ebs", resource, async () => {
  const bench = await createBench();
  return {
    options: { volume: "vol-1", instance: "i-a" },
    context: (options, signal) => bench.context(options, signal === undefined ? {} : { signal }),
    isActive: () => Promise.resolve(bench.ec2.volumes.get(VOLUME)!.attachments.length === 1),
    crashHalfway: () => bench.ec2.attachVolume({ volumeId: VOLUME, instanceId: "i-a", device: "x" }, { signal: never }),
    hang: () => void bench.ec2.hanging.add("attachVolume"),
    cutNetwork: () => bench.ec2.cutOff(),
    localDeactivation: false,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

resourceSuite("aws-ebs on the sandbox", resource, async () => {
  const bench = await createSandboxBench(oneZone());
  const { snapshot: _, ...options } = optionsOf(bench);
  return {
    options,
    context: bench.context,
    isActive: () => Promise.resolve(volumeOf(bench).attachment?.instanceId === options.instance),
    crashHalfway: () => {
      volumeOf(bench).attachment = { ...volumeOf(bench).attachment!, instanceId: options.instance, state: "attaching" };
      return Promise.resolve();
    },
    hang: () => bench.hang("AttachVolume"),
    cutNetwork: () => bench.cutOff(),
    localDeactivation: false,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});
