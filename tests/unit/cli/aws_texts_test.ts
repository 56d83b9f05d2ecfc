/** The texts that Baton writes for AWS: policies, templates and remedies. */
import assert from "node:assert/strict";
import { remedyOf } from "../../../core/aws/remedies.ts";
import { networkTemplate } from "../../../core/features/cloudformation/template.ts";
import { templateText } from "../../../core/features/cloudformation/yaml.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { iamPolicy } from "../../../core/features/cloudformation/iam_policy.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

const KEY = "arn:aws:kms:us-east-1:123456789012:key/1234abcd";
const SECRET = "arn:aws:secretsmanager:us-east-1:123456789012:secret:hook";

const config = await fromText(
  yaml({
    top:
      `aws: { kmsKeys: "${KEY}" }\nnotify: { mail: { smtp: { server: "m.example.com:587", from: a@example.com, to: b@example.com } }, am: { webhook: { url: "http://10.0.9.5:9093/api/v2/alerts", format: alertmanager } }, chat: { webhook: { url: "aws:${SECRET}" } } }`,
    servers: "servers: { server1: { interconnect: 10.0.1.10 }, server2: { interconnect: 10.0.2.10 } }",
    quorum: "quorum: { votes: { type: s3, bucket: votes, prefix: '${env}/' } }",
    groups: `groups:
  g:
    resources:
      vip: { type: aws-vip, ip: 10.1.0.20, vpc: vpc-1234abcd, eni: eni-4bc00502, individually: { server2: { eni: eni-5a3a7902 } } }`,
  }),
  pluginLoader({ builtIns, dropInDirs: [] }),
);

Deno.test("the policy names the KMS keys, and a secret by an ARN without its suffix", () => {
  const text = JSON.stringify(iamPolicy(config, {}));
  for (const part of [KEY, "kms:CreateGrant", "kms:GrantIsForAWSResource", "kms:Decrypt", `${SECRET}-??????`]) {
    assert.ok(text.includes(part), part);
  }
});

Deno.test("the remedy for a KMS denial does not ask for an action that the role already has", () => {
  const call = { action: "PutObject", subject: "votes" };
  const denied = (message) => remedyOf({ kind: "denied", code: "AccessDenied", message }, call);
  assert.match(denied("not authorized to perform: kms:GenerateDataKey on resource"), /aws\.kmsKeys/);
  assert.doesNotMatch(denied("not authorized to perform: s3:PutObject"), /kms/i);
});

Deno.test("text from the configuration does not become a template variable", () => {
  const text = templateText(networkTemplate(config, { newNetwork: true, instances: false, tables: 1 }));
  assert.match(text, /\$\{!env\}/);
  assert.doesNotMatch(text, /\$\{!AWS::/);
  assert.doesNotMatch(text, /Fn::Sub.*\$\{env\}/);
});

Deno.test("the stack opens the ports of the receivers, and refuses an address that AWS reserves", () => {
  const options = { newNetwork: true, instances: false, tables: 1 };
  const text = templateText(networkTemplate(config, options));
  for (const port of [587, 9093]) assert.match(text, new RegExp(`FromPort: ${port}\\b`));
  const servers = [{ name: "server1", interconnect: [{ host: "10.0.1.2", port: 7710 }] }, config.servers[1]];
  assert.throws(() => networkTemplate({ ...config, servers }, options), /AWS reserves the address 10\.0\.1\.2/);
});
