/** When AWS credentials are missing, the fault names the failing source and its remedy. It never blames the network. */
import assert from "node:assert/strict";
import http from "node:http";
import { Socket } from "node:net";
import { createEc2 } from "../../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../../core/aws/ec2_sdk.ts";
import { isPermanent, lacksPermissions } from "../../../../core/aws/failure.ts";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { S3Objects } from "../../../../core/aws/s3_client.ts";
import { causesOf, meaningOf } from "../../../../core/explain/codes.ts";
import { Fault } from "../../../../core/base/fault.ts";
import type { Sandbox } from "../../../../sandbox/mod.ts";
import { until } from "../../../kit/wait.ts";
import { faultOf, withBench } from "../../aws/helpers.ts";
import { withEnv } from "../variables.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

// The SDK's credential lookup can't be aborted, so it may still open files during the next test.
Deno.test.sanitizer({ ops: false });

const { signal } = new AbortController();

/** The reasons why the role's credentials can be missing, and whether a retry is hopeless. */
const cases: [what: string, breakIt: (sandbox: Sandbox) => void, hopeless: boolean][] = [
  ["no role is attached", ({ region }) => region.instances.forEach((instance) => instance.role = ""), true],
  [
    "the metadata service takes connections and does not answer",
    (sandbox) => void (sandbox.imds("server1").mode = "silent"),
    false,
  ],
  ["the metadata service is not there", (sandbox) => void (sandbox.imds("server1").mode = "unreachable"), false],
];

for (const [what, breakIt, hopeless] of cases) {
  for (const callTimeoutMs of [900, 8_000]) {
    Deno.test(`no credentials because ${what}: not mistaken for an unreachable endpoint (calls of ${callTimeoutMs} ms)`, (t) =>
      withBench(async ({ sandbox, ec2 }) => {
        breakIt(sandbox);
        const fault = await faultOf(ec2.vpcCidrs("vpc-1234abcd", { signal }));
        assert.deepEqual([fault.code, fault.uncertain], [5, true]);
        assert.match(fault.message, /CredentialsProviderError/);

        assert.doesNotMatch(fault.remedy, /NAT|endpoint is reachable|port 443/);
        assert.equal(isPermanent(fault), hopeless);
        assert.ok(callTimeoutMs < 1_000 || lacksPermissions(fault));
        const [shown] = causesOf(meaningOf(fault.code)!.entry, { symptom: fault.symptom!, type: "aws-vip" }).shown;
        await wording(t, [fault.message.replace(/(IAM role): .*/, "$1: CAUSE"), fault.remedy, shown!.what]);
        assert.equal(sandbox.calls.list().length, 0);
      }, { env: {}, sdk: { callTimeoutMs } }));
  }
}

Deno.test("a witness store reports missing credentials in the same way, and names an invalid profile", (t) =>
  withBench(async ({ sandbox }) => {
    sandbox.region.instances.forEach((instance) => instance.role = "");
    const s3 = () => new S3Objects("votes", { region: "ap-northeast-1", imds: createImds() });
    await wording(t, (await faultOf(s3().get("k", signal))).message);
    await withEnv({ AWS_PROFILE: "nosuchprofile" }, async () => {
      const fault = await faultOf(s3().get("k", signal));
      assert.match(fault.message, /nosuchprofile|from any providers/);
      assert.doesNotMatch(fault.remedy, /port 443/);
    });
  }, { env: {} }));

Deno.test("assuming a role in another account without credentials reports that they are missing", (t) =>
  withBench(async ({ sandbox, ec2 }) => {
    sandbox.region.instances.forEach((instance) => instance.role = "");
    const fault = await faultOf(
      ec2.assuming("arn:aws:iam::222233334444:role/other").vpcCidrs("vpc-1234abcd", { signal }),
    );
    await wording(t, fault.message);
    assert.equal(sandbox.calls.list().length, 0);
  }, { env: {} }));

Deno.test(
  "a call that is aborted while credentials are fetched rejects with the abort reason",
  () =>
    withBench(async ({ sandbox, ec2 }) => {
      sandbox.imds("server1").mode = "silent";
      const given = new AbortController();
      const call = faultOf(ec2.vpcCidrs("vpc-1234abcd", { signal: given.signal }));
      await until("a request arrives", () => sandbox.imds("server1").requests.size > 0, { everyMs: 5 });
      given.abort(new Fault(99, "the agent stops"));
      assert.match((await call).message, /the agent stops/);
    }, { env: {} }),
);

Deno.test("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE=IPv6 is obeyed by both clients of the metadata service", async () => {
  const hosts: string[] = [];
  // On EC2 this address is real, so the test must not connect to it. Both clients connect through an HTTP agent.
  const { createConnection } = http.Agent.prototype;
  using _restore = { [Symbol.dispose]: () => http.Agent.prototype.createConnection = createConnection };
  http.Agent.prototype.createConnection = ({ host }) => {
    hosts.push(host);
    const socket = new Socket();
    queueMicrotask(() => socket.destroy(Object.assign(new Error("refused"), { code: "ECONNREFUSED" })));
    return socket;
  };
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
