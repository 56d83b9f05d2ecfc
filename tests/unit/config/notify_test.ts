/** The receivers of notifications. */
import assert from "node:assert/strict";
import { changeOf } from "../../../core/config/change.ts";
import { iamPolicy } from "../../../core/features/cloudformation/iam_policy.ts";
import { problemsOf, read, yaml } from "./fakes.ts";

const withReceiver = (text: string) => yaml({ top: `notify: { ops: { ${text} } }` });
const MAIL = 'server: "mail.example.com:587", from: a@b, to: c@d';

const WRONG: Readonly<Record<string, readonly [receiver: string, problem: RegExp]>> = {
  "no destination": ["severity: critical", /notify\.ops: .*no destination.*webhook, command/],
  "two destinations": [`command: [a], smtp: { ${MAIL} }`, /has command and smtp/],
  "a kind that does not exist": ["command: [a], kinds: group-dwon", /did you mean group-down\?/],
  "a token in the file": ['webhook: { url: "https://a/", token: hunter2 }', /token: is a secret/],
  "a password in the URL": ['webhook: { url: "https://u:hunter2@a/" }', /url: is a secret/],
  "the URL of Slack in the file": ['webhook: { url: "https://a/hunter2", format: slack }', /url: is a secret/],
  "something that is no URL": ["webhook: { url: example.com }", /url: .*https or http/],
  "PagerDuty without its key": ['webhook: { url: "https://a/", format: pagerduty }', /token: is missing/],
  "a user without a password": [`smtp: { ${MAIL}, user: u }`, /password: is missing/],
  "a password without TLS": [`smtp: { ${MAIL}, user: u, password: "file:p", tls: none }`, /in plain text/],
};

for (const [name, [receiver, problem]] of Object.entries(WRONG)) {
  Deno.test(`config, notify: ${name}`, async () => {
    const problems = await problemsOf(withReceiver(receiver));
    assert.equal(problems.length, 1, problems.join("\n"));
    assert.match(problems[0]!, problem);
    assert.doesNotMatch(problems[0]!, /hunter2/);
  });
}

Deno.test("config, notify: a running agent takes a new receiver, and the policy allows what it needs", async () => {
  const topic = "arn:aws:sns:ap-northeast-1:123456789012:ops";
  const receivers = `a: { webhook: { url: "aws:hook", token: "file:/t" } }, b: { sns: { topic: "${topic}" } }`;
  const config = await read(yaml({ top: `notify: { ${receivers} }` }));
  assert.equal(changeOf(await read(yaml({})), config).reach, "live");
  const { Statement } = iamPolicy(config, { region: "eu-west-1", account: "123456789012" }).document;
  const allowed = (action: string) => Statement.find(({ Action }) => Action.includes(action))?.Resource;
  assert.equal(allowed("sns:Publish"), topic);
  assert.equal(
    allowed("secretsmanager:GetSecretValue"),
    "arn:aws:secretsmanager:eu-west-1:123456789012:secret:hook-??????",
  );
});
