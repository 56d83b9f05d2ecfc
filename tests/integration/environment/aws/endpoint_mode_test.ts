/**
 * Which address of the metadata service is used. The SDK's credential lookup can't be aborted, so one of another test
 * could connect meanwhile: this test needs a file of its own.
 */
import assert from "node:assert/strict";
import http from "node:http";
import { Socket } from "node:net";
import { createEc2 } from "../../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../../core/aws/ec2_sdk.ts";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { faultOf } from "../../aws/helpers.ts";
import { withEnv } from "../variables.ts";

Deno.test.sanitizer({ ops: false });

const { signal } = new AbortController();

// On EC2 the address is real, so nothing may connect to it, not even after the test. Both clients use an HTTP agent.
const hosts: string[] = [];
http.Agent.prototype.createConnection = ({ host }) => {
  hosts.push(host);
  const socket = new Socket();
  queueMicrotask(() => socket.destroy(Object.assign(new Error("refused"), { code: "ECONNREFUSED" })));
  return socket;
};

Deno.test("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE=IPv6 is obeyed by both clients of the metadata service", async () => {
  const env = {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: null,
    AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE: "IPv6",
    AWS_EC2_METADATA_DISABLED: null,
    AWS_ACCESS_KEY_ID: null,
    AWS_SECRET_ACCESS_KEY: null,
    AWS_PROFILE: null,
    AWS_CONFIG_FILE: "/dev/null",
    AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  };
  await withEnv(env, async () => {
    const ours = await faultOf(createImds().instanceId({ signal }));
    assert.match(ours.message, /http:\/\/\[fd00:ec2::254\]/);
    assert.deepEqual(new Set(hosts.splice(0)), new Set(["fd00:ec2::254"]));
    const sdk = new Ec2Sdk({ region: "ap-northeast-1", callTimeoutMs: 3_000 });
    try {
      await faultOf(createEc2(sdk).vpcCidrs("vpc-1234abcd", { signal }));
    } finally {
      sdk.close();
    }
    assert.ok(hosts.some((host) => host.includes("fd00:ec2::254")), `asked: ${hosts.join()}`);
    assert.ok(!hosts.some((host) => host.includes("169.254")), `asked: ${hosts.join()}`);
  });
  await withEnv({ ...env, AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE: "ipv5" }, async () => {
    const fault = await faultOf(createImds().instanceId({ signal }));
    assert.match(fault.message, /ENDPOINT_MODE has the invalid value "ipv5"/);
    assert.match(fault.remedy, /"IPv4" or "IPv6"/);
  });
});
