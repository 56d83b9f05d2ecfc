import assert from "node:assert/strict";
import { isFor, subjectOf, textOf } from "../../../core/features/notify/alert.ts";
import { FORMATS, standardHeaders } from "../../../core/features/notify/senders/webhook.ts";
import { alert, notification, receiverConfig } from "./alerts.ts";

const TWO = notification(alert("h", { status: "resolved" }), alert("<g>", { since: "2026-01-02T03:04:05.678Z" }));

Deno.test("notify: people read the most urgent alert first, with its cause and the next step", () => {
  assert.equal(subjectOf(TWO), "[shop] CRITICAL: <g> is down (and 1 more)");
  assert.deepEqual(textOf(TWO).split("\n\n"), [
    "CRITICAL: <g> is down\nNo server is ready. Since 2026-01-02 03:04:05 UTC.\nTo do: type baton explain <g>",
    "RESOLVED: h is down",
    "Sent by server1 in cluster shop.\nhttps://server1.example.com/",
  ]);
});

Deno.test("notify: a receiver gets what its severity and its kinds allow", () => {
  const gets = (more: Parameters<typeof receiverConfig>[0]) =>
    [
      alert("g"),
      alert("g", { kind: "no-reserve", severity: "warning" }),
      alert("g", { kind: "move", severity: "notice" }),
    ]
      .filter((one) => isFor(receiverConfig(more), one)).map(({ kind }) => kind);
  assert.deepEqual(gets({}), ["group-down", "no-reserve"]);
  assert.deepEqual(gets({ severity: "notice", except: ["no-reserve"] }), ["group-down", "move"]);
  assert.deepEqual(gets({ kinds: ["no-reserve", "move"] }), ["no-reserve"]);
});

Deno.test("notify: the signature is that of the example of Standard Webhooks", () => {
  const key = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
  const headers = standardHeaders("msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, '{"test": 2432232314}', key);
  assert.equal(headers["webhook-signature"], "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
});

Deno.test("notify: Slack gets no markup from outside, and PagerDuty one event for each alert", () => {
  assert.match(JSON.stringify(FORMATS.slack(TWO, undefined)), /^\[\{"text":"CRITICAL: &lt;g&gt; is down/);
  const events = FORMATS.pagerduty(TWO, "k") as Record<string, string>[];
  assert.deepEqual(events.map((one) => [one.routing_key, one.event_action, one.dedup_key]), [
    ["k", "trigger", "shop/group-down/group/<g>"],
    ["k", "resolve", "shop/group-down/group/h"],
  ]);
});
