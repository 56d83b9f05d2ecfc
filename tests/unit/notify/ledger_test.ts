/** Tests the ledger of alerts, which the servers merge so that the cluster sends each notification once. */
import assert from "node:assert/strict";
import type { Alert } from "../../../core/features/notify/alert.ts";
import { Ledger } from "../../../core/features/notify/ledger.ts";
import { alert, brief } from "./alerts.ts";

/** Runs one round on a server: it observes its alerts, merges its peers' ledgers, and delivers what is due. */
function round(ledger: Ledger, nowMs: number, alerts: Alert[], ...peers: Ledger[]): string[] {
  ledger.observe(alerts, nowMs);
  const others = peers.map((peer) => peer.share());
  ledger.merge(others);
  const due = ledger.due(others);
  ledger.delivered(due, others);
  return brief(due);
}

const DOWN = [alert("g")];

Deno.test("ledger: a problem is notified once after it has lasted, and once after it has been over for as long", () => {
  const ledger = new Ledger(5);
  const delivered = [DOWN, DOWN, DOWN, [], DOWN, [], [], []].map((alerts, step) => round(ledger, 3 * step, alerts));
  assert.deepEqual(delivered, [[], [], ["firing g"], [], [], [], ["resolved g"], []]);
});

Deno.test("ledger: a brief problem is never notified, and one that gets worse is notified again", () => {
  const ledger = new Ledger(5);
  assert.deepEqual([round(ledger, 0, DOWN), round(ledger, 5, []), round(ledger, 20, [])], [[], [], []]);
  const mild = [alert("g", { severity: "warning" })];
  const delivered = [mild, mild, DOWN, mild].map((alerts, step) => round(ledger, 100 + 5 * step, alerts));
  assert.deepEqual(delivered, [[], ["firing g"], ["firing g"], []]);
});

Deno.test("ledger: the servers notify a problem once, and the last one that sees it notifies its end", () => {
  const [one, two] = [new Ledger(0), new Ledger(0)];
  assert.deepEqual([round(one, 1, DOWN, two), round(two, 1, DOWN, one)], [["firing g"], []]);
  assert.deepEqual([round(one, 2, [], two), round(two, 2, DOWN, one)], [[], []]);
  assert.deepEqual([round(two, 3, [], one), round(one, 3, [], two)], [["resolved g"], []]);
  assert.deepEqual([round(two, 4, DOWN, one), round(one, 4, DOWN, two)], [["firing g"], []]);
});

Deno.test("ledger: a starting server learns the open alerts, and its own notifications count as later", () => {
  const [one, fresh] = [new Ledger(0), new Ledger(0)];
  round(one, 1, DOWN);
  assert.deepEqual([round(fresh, 1, [], one), round(fresh, 2, [])], [[], ["resolved g"]]);
  round(one, 3, [], fresh);
  const another = new Ledger(0);
  assert.deepEqual([round(another, 4, DOWN, one), round(one, 4, DOWN, another)], [["firing g"], []]);
});

Deno.test("ledger: a server that has missed the end of a problem does not reopen it on a third server", () => {
  const [one, behind, fresh] = [new Ledger(0), new Ledger(0), new Ledger(0)];
  round(one, 1, DOWN);
  round(behind, 1, [], one);
  round(one, 2, []);
  assert.deepEqual(round(fresh, 2, [], one, behind), []);
});

Deno.test("ledger: resolved alerts are forgotten, even if the servers keep merging their ledgers", () => {
  const [one, two] = [new Ledger(0), new Ledger(0)];
  for (let step = 0; step < 9; step++) {
    round(one, step * 1e6, step === 0 ? DOWN : [], two);
    round(two, step * 1e6 + 5e5, [], one);
  }
  assert.deepEqual([one.share(), two.share()], Array(2).fill({ entries: [], seen: [] }));
});
