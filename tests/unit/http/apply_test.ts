import type { ApplyRequest } from "../../../core/features/apply/apply_request.ts";
import assert from "node:assert/strict";
import { type ApplyOutcome, ApplyRefused } from "../../../core/features/apply/coordinator.ts";
import { endpointOf, TOKEN } from "./endpoint.ts";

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

Deno.test("apply: the file and what was asked for reach the agent, and its outcome comes back", async () => {
  const requests: ApplyRequest[] = [];
  const asked = { file: "cluster: ü\n", without: ["b", "c"], mayMove: true, by: "ann\n" };
  const { status, answer } = await post(JSON.stringify(asked), (request) => {
    requests.push(request);
    return Promise.resolve(OUTCOME);
  });
  assert.deepEqual([status, answer.outcome], [200, OUTCOME]);
  assert.deepEqual(requests, [{ text: "cluster: ü\n", without: ["b", "c"], mayMove: true, by: "ann" }]);
});

Deno.test("apply: without the token, or with a wrong body, it is refused before anybody looks at it", async () => {
  const refused = await post("{}", never, "wrong");
  assert.deepEqual([refused.status, refused.headers.get("WWW-Authenticate")], [401, "Bearer"]);
  const wrong: [body: string | Uint8Array<ArrayBuffer>, error: RegExp][] = [
    [Uint8Array.of(0x22, 0xff, 0x22), /^the request body is not valid UTF-8 JSON \(explain 311\)$/],
    ["cluster: c", /^the request body is not valid UTF-8 JSON/],
    ["[]", /^the request body is not a JSON object/],
    ["", /^the request parameter file is missing: the text of the new cluster\.yaml/],
    ['{"file": 1}', /^the request parameter file is invalid: the text/],
    [
      '{"file": "", "hurry": true}',
      /^the request body has an unknown field "hurry"; the allowed fields are file, without, gone, dropIns, dryRun, mayMove, force, ifChangedSince, reason, by/,
    ],
    ['{"__proto__": {"file": "x"}}', /^the request body has an unknown field "__proto__"/],
  ];
  for (const [body, error] of wrong) {
    const { status, answer } = await post(body, never);
    assert.equal(status, 400);
    assert.match(answer.error!, error);
  }
});

Deno.test("apply: a refusal is an answer of its own", async () => {
  const { status, answer } = await post(
    '{"file":"x"}',
    () => Promise.reject(new ApplyRefused({ kind: "failed", message: "server2: no" })),
  );
  assert.deepEqual([status, answer.error], [409, "server2: no (explain 313)"]);
  assert.equal((await post('{"file":"x"}', () => Promise.reject(new Error("a bug")))).status, 500);
});
