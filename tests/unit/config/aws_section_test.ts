/** The mistakes in `aws:` in `cluster.yaml`. */
import assert from "node:assert/strict";
import { problemsOf, yaml } from "./fakes.ts";

Deno.test("a proxy that is none is shown, one with a password is not", async () => {
  assert.deepEqual(await problemsOf(yaml({ top: "aws: { proxy: 'proxy:3128' }" })), [
    'cluster.yaml:2:15: aws.proxy: must be none or the URL of a proxy such as http://proxy.example.com:3128 (got "proxy:3128")',
  ]);
  assert.deepEqual(await problemsOf(yaml({ top: "aws: { proxy: 'http://user:geheim@proxy:3128' }" })), [
    "cluster.yaml:2:15: aws.proxy: must not contain a user name or password, because cluster.yaml is copied to all " +
    "servers and displayed; set HTTPS_PROXY in the agent's environment instead",
  ]);
});
