import assert from "node:assert/strict";
import type { OutageSelector } from "../../../core/features/history/find_outage.ts";
import type { WhyReport } from "../../../core/features/history/outage/report.ts";
import type { WhyAnswer } from "../../../core/features/history/why_route.ts";
import { viewOf } from "./agent_view.ts";
import { endpointOf, TOKEN } from "./endpoint.ts";
import { sampleOutage } from "./sample_outage.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

function endpoint(whyReport: WhyReport = { ...sampleOutage(), earlier: [sampleOutage().story!] }) {
  const asked: OutageSelector[] = [];
  const history = {
    read: () => assert.fail("nobody asks this"),
    why(wanted: OutageSelector) {
      asked.push(wanted);
      return Promise.resolve({ whyReport, missing: [{ server: "server1", why: "no answer" }] });
    },
  };
  const answer = endpointOf({ history, view: () => viewOf() });
  const ask = (query = "", token?: string) => {
    const headers = new Headers(token === undefined ? {} : { Authorization: `Bearer ${token}` });
    return answer(new Request(`http://localhost/api/v1/why${query}`, { headers }));
  };
  return { asked, ask };
}

Deno.test("why: a reader gets the outage report as data, with its messages", async (t) => {
  const { asked, ask } = endpoint();
  const answer = await ask("?group=web&at=1767276123400");
  assert.equal(answer.status, 200);
  const why: WhyAnswer = await answer.json();
  assert.deepEqual(asked, [{ group: "web", atMs: 1_767_276_123_400 }]);
  const { title, beginning, phases, outageMs } = why.story!;
  await wording(t, [title, ...beginning, ...phases.map(({ text }) => text)]);
  assert.equal(phases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0), outageMs);
  assert.match(why.earlier[0]!.title, /^web moved from server1 to server2/);
  assert.deepEqual([why.missing, why.present], [[{ server: "server1", why: "no answer" }], null]);
  assert.equal((await ask("?at=yesterday")).status, 400);
});

Deno.test("why: for an ongoing outage, the response says what keeps the group down", async () => {
  const told = sampleOutage();
  const { ask } = endpoint({ ...told, story: { ...told.story!, to: null, servedMs: null, outageMs: null } });
  const { present }: WhyAnswer = await (await ask()).json();
  assert.equal(typeof present?.certain, "boolean");
  assert.equal((await endpoint({ ...told, story: null }).ask()).status, 200);
});

Deno.test("why: readers can't keep all servers busy, and an operator is served regardless", async () => {
  const { asked, ask } = endpoint();
  const statuses = await Promise.all(Array.from({ length: 100 }, async () => (await ask()).status));
  assert.ok(asked.length >= 5 && asked.length < 10, `${asked.length}`);
  assert.deepEqual([statuses[0], statuses.at(-1)], [200, 429]);
  assert.equal((await ask("", TOKEN)).status, 200);
});
