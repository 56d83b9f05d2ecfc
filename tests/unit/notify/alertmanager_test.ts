import assert from "node:assert/strict";
import { FORMATS, REPEAT_MS } from "../../../core/features/notify/senders/webhook.ts";
import { alert } from "./alerts.ts";

const time = "2026-01-01T12:00:00.000Z";

function sent(status) {
  const alerts = [{ ...alert("g"), status, since: time }];
  const [[{ startsAt, endsAt }]] = FORMATS.alertmanager({ cluster: "c", server: "a", time, link: null, alerts });
  assert.ok(startsAt <= endsAt, "Alertmanager refuses an end before the start");
  return Date.parse(endsAt) - Date.parse(time);
}

Deno.test("alertmanager: an alert outlasts a few repetitions, and its end is in the past also for a clock that is behind", () => {
  assert.ok(sent("firing") >= 3 * REPEAT_MS && sent("firing") <= 5 * REPEAT_MS);
  assert.ok(sent("resolved") < -10_000);
});
