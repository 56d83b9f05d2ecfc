import assert from "node:assert/strict";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { sentenceOf } from "../../../core/sentences/reason.ts";
import { Denials, MAX_DENIALS } from "../../../core/http/app.ts";

Deno.test("refused operations: a stranger can't fill the journal, and the next line says how many are missing", () => {
  const reasons: Reason[] = [];
  const denials = new Denials({ record: (told) => void reasons.push(...told) });
  const stranger = { from: "192.0.2.9", token: "wrong" } as const;
  for (let count = 0; count < 10_000; count++) denials.recordDenial("stop", stranger, count);
  assert.equal(reasons.length, MAX_DENIALS);
  denials.recordDenial("move", { from: "192.0.2.7", token: "view" }, 3_600_000);
  assert.equal(reasons.length, MAX_DENIALS + 1);
  assert.equal(
    sentenceOf(reasons.at(-1)!),
    'A client at 192.0.2.7 requested the operation "move" with the token `view`, and was denied. ' +
      `${10_000 - MAX_DENIALS} earlier denied requests were not logged.`,
  );
  denials.recordDenial("move", stranger, 3_600_000);
  assert.doesNotMatch(sentenceOf(reasons.at(-1)!), /not logged/);
});
