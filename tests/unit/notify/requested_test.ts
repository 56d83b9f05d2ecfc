import assert from "node:assert/strict";
import { RequestedOutages } from "../../../core/features/notify/requested.ts";

const DOWN = { kind: "group-down", subject: { name: "g" }, facts: { cause: { kind: "on-its-way", away: [] } } };
const MOVE = { version: 2, run: true, to: "b", by: "ann" };

function group(intent, a, b) {
  return { name: "g", intent, waiting: null, servers: [{ name: "a", status: a }, { name: "b", status: b }] };
}

/** Returns whether the outage is taken as requested after these states of the group. */
function isRequested(states, problem = DOWN, troubles = []) {
  const outages = new RequestedOutages();
  for (const state of states) outages.observe([state]);
  return outages.includes(problem, { view: { groups: states.slice(-1) }, troubles });
}

Deno.test("requested outages: the stop and the start of a move, and a restart", () => {
  assert.ok(isRequested([group(MOVE, "offline-pending", "offline")]));
  assert.ok(isRequested([group(MOVE, "offline", "online-pending")]));
  const restarting = [{ kind: "restarting", group: "g" }];
  assert.ok(isRequested([group({ version: 1, by: "ann" }, "online-pending", "offline")], DOWN, restarting));
});

Deno.test("requested outages: not a failed move, a later failure, or a lost server", () => {
  assert.ok(!isRequested([group(MOVE, "offline", "online-failure")]));
  assert.ok(!isRequested([group(MOVE, "online-pending", "offline")]));
  assert.ok(!isRequested([group(MOVE, "offline", "online"), group(MOVE, "offline", "online-pending")]));
  const lost = { ...DOWN, facts: { cause: { kind: "on-its-way", away: [{ server: "a" }] } } };
  assert.ok(!isRequested([group(MOVE, "unknown", "online-pending")], lost));
});
