/**
 * The AWS tests of `baton selftest --aws`. They only read, or make dry runs.
 *
 * @module
 */
import { Ec2Sdk } from "../../aws/ec2_sdk.ts";
import { createImds } from "../../aws/imds_client.ts";
import { createInspection } from "../../aws/inspection_client.ts";
import { readInterfaces } from "../../aws/own_interfaces.ts";
import { Fault } from "../../base/fault.ts";
import type { SelfTest } from "./machine.ts";

const CALL_TIMEOUT_MS = 10_000;

/** Returns the tests by name, and a function that closes their connections. */
export function awsTests(): { trials: Record<string, SelfTest>; close(): void } {
  const imds = createImds();
  const sdk = new Ec2Sdk({ callTimeoutMs: CALL_TIMEOUT_MS, imds });
  const ec2 = createInspection(sdk);

  const metadata: SelfTest = async ({ signal }) => {
    const [zone, own] = await Promise.all([imds.availabilityZone({ signal }), readInterfaces(imds, signal)]);
    return `this machine is an EC2 instance in ${zone} with ${
      own.map(({ id, vpcId }) => `${id} in ${vpcId}`).join(", ")
    }`;
  };

  const reading: SelfTest = async ({ signal }) => {
    const { kind } = await ec2.credentials({ signal });
    const own = await ec2.interfaces({ ids: (await readInterfaces(imds, signal)).map(({ id }) => id) }, { signal });
    const checks = own.map(({ id, sourceDestCheck }) => `${sourceDestCheck ? "on" : "off"} for ${id}`);
    return `the EC2 API accepts the credentials (kind: ${kind}); the source/destination check is ${checks.join(", ")}`;
  };

  /** The role may be meant for other resource types, so a denial is reported as a result, not as a failure. */
  const dryRuns: SelfTest = async ({ signal }) => {
    const [own] = await readInterfaces(imds, signal);
    if (own === undefined) throw new Error("the test failed, because this machine has no EC2 network interface");
    const tables = await ec2.tables(own.vpcId, { signal });
    const answers = await Promise.all(tables.map(async ({ id: tableId, routes }) => {
      const destination = routes.find((route) => route.destination.endsWith("/32"))?.destination;
      const action = destination === undefined ? "CreateRoute" : "ReplaceRoute";
      try {
        await ec2.attempt({ action, tableId, destination: destination ?? "192.0.2.200/32", eniId: own.id }, { signal });
        return `${action} is allowed in ${tableId}`;
      } catch (thrown) {
        if (thrown instanceof Fault && thrown.symptom === "access-denied") return `${action} is denied in ${tableId}`;
        throw thrown;
      }
    }));
    return `${answers.join(", ")}; baton check --here tests all permissions that your cluster.yaml needs`;
  };

  return { trials: { metadata, "ec2": reading, "dry runs": dryRuns }, close: () => sdk.close() };
}
