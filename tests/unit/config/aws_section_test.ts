/** Tests mistakes in the `aws` section of `cluster.yaml`. */
import assert from "node:assert/strict";
import { problemsOf, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("an invalid proxy URL is quoted in the problem, unless it contains a password", async (t) => {
  await wording(t, await problemsOf(yaml({ top: "aws: { proxy: 'proxy:3128' }" })));
  const problems = await problemsOf(yaml({ top: "aws: { proxy: 'http://user:geheim@proxy:3128' }" }));
  assert.doesNotMatch(problems.join(), /geheim/);
  await wording(t, problems);
});
