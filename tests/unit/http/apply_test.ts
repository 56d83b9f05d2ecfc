import type { ApplyRequest } from "../../../core/features/apply/apply_request.ts";
import assert from "node:assert/strict";
import { type ApplyOutcome, ApplyRefused } from "../../../core/features/apply/coordinator.ts";
import { endpointOf, TOKEN } from "./endpoint.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const OUTCOME: ApplyOutcome = { generation: 3, digest: "d", reach: "agent", order: ["a"], late: [], warnings: [] };

async function post(
  body: string | Uint8Array<ArrayBuffer>,
  apply: (request: ApplyRequest) => Promise<ApplyOutcome>,
  token = TOKEN,
): Promise<{ status: number; answer: { error?: string; outcome?: ApplyOutcome }; headers: Headers }> {
  const headers = { Authorization: `Bearer ${token}` };
  const response = await endpointOf({ apply })(
    new Request("http://localhost/api/v1/operations/apply", { method: "POST", headers, body }),
  );
  return { status: response.status, answer: await response.json(), headers: response.headers };
}

const never = () => assert.fail("it was applied");

Deno.test("apply: the configuration and the options reach the agent, and its outcome is returned", async () => {
  const requests: ApplyRequest[] = [];
  const asked = { file: "cluster: ü\n", without: ["b", "c"], mayMove: true, by: "ann\n" };
  const { status, answer } = await post(JSON.stringify(asked), (request) => {
    requests.push(request);
    return Promise.resolve(OUTCOME);
  });
  assert.deepEqual([status, answer.outcome], [200, OUTCOME]);
  assert.deepEqual(requests, [{ text: "cluster: ü\n", without: ["b", "c"], mayMove: true, by: "ann" }]);
});

Deno.test("apply: a request without the token, or with an invalid body, is refused before it reaches the agent", async (t) => {
  const refused = await post("{}", never, "wrong");
  assert.deepEqual([refused.status, refused.headers.get("WWW-Authenticate")], [401, "Bearer"]);
  const wrong: (string | Uint8Array<ArrayBuffer>)[] = [
    Uint8Array.of(0x22, 0xff, 0x22),
    "cluster: c",
    "[]",
    "",
    '{"file": 1}',
    '{"file": "", "hurry": true}',
    '{"__proto__": {"file": "x"}}',
  ];
  const errors: string[] = [];
  for (const body of wrong) {
    const { status, answer } = await post(body, never);
    assert.equal(status, 400);
    errors.push(`${body}: ${answer.error}`);
  }
  await wording(t, errors);
});

Deno.test("apply: a refusal has its own response", async () => {
  const { status, answer } = await post(
    '{"file":"x"}',
    () => Promise.reject(new ApplyRefused({ kind: "failed", message: "server2: no" })),
  );
  assert.deepEqual([status, answer.error], [409, "server2: no (explain 313)"]);
  assert.equal((await post('{"file":"x"}', () => Promise.reject(new Error("a bug")))).status, 500);
});
