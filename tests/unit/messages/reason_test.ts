import assert from "node:assert/strict";
import { info } from "../../../core/cluster/reasons.ts";
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const refused = { kind: "traffic-refused", what: "packet", why: { kind: "no-key" } } as const;

/** Journal events that the agent reports itself. The scenarios in `tests/sim/scenarios` cover the engine's messages. */
const EVENTS: readonly JournalEvent[] = [
  { kind: "state-unreadable", path: "/s/state.json", message: "/s/state.json is torn", kept: "/s/state.json.torn" },
  { kind: "state-missing", path: "/s/state.json" },
  { kind: "state-elsewhere", me: "server1", path: "/s/state.json", message: "was written on another machine" },
  { kind: "watchdog-unused", without: "group", message: "watchdog: /dev/watchdog can't be opened" },
  { kind: "watchdog-starves", device: "/dev/watchdog", resetMs: 4_000 },
  { kind: "check-leftovers", monitor: "look", count: 8, processes: "sleep (process 7) and 7 more" },
  { kind: "fence-ready", fence: "aws", peer: "server2", found: { message: "it may stop i-1" } },
  {
    kind: "fence-unready",
    fence: "aws",
    peer: "server2",
    status: "error",
    found: { code: 5, message: "not allowed" },
  },
  { kind: "tie-breaker-lost", name: "nat", failure: { message: "is silent" } },
  {
    kind: "file-goes-on",
    digest: "0123456789abcdef",
    changes: { monitors: ["web"], options: [], rules: [], added: [], tieBreakers: false, witness: false },
  },
  { kind: "leftovers", group: "web", me: "server1", processes: "sleep (process 7)" },
  { ...refused, from: "10.0.0.9", times: 1 },
  { ...refused, why: { kind: "no-peer", peer: "server7" }, times: 6_000 },
  { kind: "more-trouble", times: 1 },
  { kind: "drop-ins-killed", count: 5, suspects: ["a", "b", "c", "d", "e"], message: "it spins" },
];

for (const journalEvent of EVENTS) {
  Deno.test(`message: ${journalEvent.kind}${"times" in journalEvent ? `, ${journalEvent.times} times` : ""}`, async (t) => {
    await wording(t, messageOf(info(journalEvent)));
  });
}

Deno.test("message: a kind or a fact of another version is named, and nothing throws", () => {
  const later = { kind: "of-later", code: "claim", level: "info" } as unknown as Parameters<typeof messageOf>[0];
  assert.match(messageOf(later), /^"of-later"/);
  const why = { kind: "of-later" } as unknown as (typeof refused)["why"];
  assert.match(messageOf(info({ ...refused, why, times: 1 })), /Rejected .*: "of-later" \(unknown/);
});
