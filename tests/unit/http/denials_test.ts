import assert from "node:assert/strict";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { Denials, MAX_DENIALS } from "../../../core/http/app.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("refused operations: an unauthenticated client can't fill the journal, and the next line says how many were omitted", async (t) => {
  const reasons: Reason[] = [];
  const denials = new Denials({ record: (recorded) => void reasons.push(...recorded) });
  const unauthenticated = { from: "192.0.2.9", token: "wrong" } as const;
  for (let count = 0; count < 10_000; count++) denials.recordDenial("stop", unauthenticated, count);
  assert.equal(reasons.length, MAX_DENIALS);
  denials.recordDenial("move", { from: "192.0.2.7", token: "view" }, 3_600_000);
  assert.equal(reasons.length, MAX_DENIALS + 1);
  assert.match(messageOf(reasons.at(-1)!), new RegExp(`192\\.0\\.2\\.7 .*"move".* ${10_000 - MAX_DENIALS} `));
  denials.recordDenial("move", unauthenticated, 3_600_000);
  await wording(t, reasons.slice(-2).map(messageOf));
});
