/** When AWS credentials are missing, the fault names the failing source and its remedy. It never blames the network. */
import assert from "node:assert/strict";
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
