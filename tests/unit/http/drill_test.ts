import assert from "node:assert/strict";
import { endpointOf, TOKEN } from "./endpoint.ts";

Deno.test("drill: the response names the servers involved, or what prevents the drill", async () => {
  const why = { kind: "not-online", group: "orders" };
  const cases = [
    [() => Promise.resolve({ carrier: "server1" }), 200, /"carrier": ?"server1"/],
    [() => Promise.resolve({ hindrance: { kind: "request", why } }), 409, /"not-online"/],
    [() => Promise.reject(new Error("server2 does not answer")), 409, /server2 does not answer/],
  ] as const;
  for (const [begin, status, expected] of cases) {
    const answer = await endpointOf({ drills: { begin } as never })(
      new Request("http://localhost/api/v1/operations/drill", {
        method: "POST",
        headers: { Authorization: `Bearer ${TOKEN}` },
        body: JSON.stringify({ group: "orders" }),
      }),
    );
    assert.equal(answer.status, status);
    assert.match(await answer.text(), expected);
  }
});
