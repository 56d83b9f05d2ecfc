import assert from "node:assert/strict";
import { info } from "../../../core/cluster/reasons.ts";
import type { Happening } from "../../../core/cluster/reasons/happening.ts";
import { sentenceOf } from "../../../core/sentences/reason.ts";

const refused = { kind: "traffic-refused", what: "packet", why: { kind: "no-key" } } as const;

/** The reports of the agent around the engine, and their sentences. The scenarios show the engine's sentences. */
const SENTENCES: readonly (readonly [happening: Happening, sentence: string])[] = [
  [
    { kind: "state-unreadable", path: "/s/state.json", message: "/s/state.json is torn", kept: "/s/state.json.torn" },
    "/s/state.json is torn. The file is saved as /s/state.json.torn.",
  ],
  [
    { kind: "state-missing", path: "/s/state.json" },
    "The state file /s/state.json is missing, so this server may have forgotten how it voted in recent elections. " +
    "To avoid voting twice, it must catch up with the other servers before it votes again.",
  ],
  [
    { kind: "state-elsewhere", me: "server1", path: "/s/state.json", message: "was written on another machine" },
    "/s/state.json was written on another machine. The file records how the local server (server1) last voted " +
    "in each group's election. That record may be outdated, so Baton does not rely on it.",
  ],
  [
    { kind: "watchdog-unused", without: "group", message: "watchdog: /dev/watchdog can't be opened" },
    "watchdog: /dev/watchdog can't be opened. The group starts without the watchdog, because the watchdog is not " +
    "required.",
  ],
  [
    { kind: "watchdog-starves", device: "/dev/watchdog", resetMs: 4_000 },
    "The agent has stopped feeding the watchdog /dev/watchdog, because a group whose lease has expired is not down " +
    "yet. The machine will reset 4 s after the watchdog was last fed.",
  ],
  [
    { kind: "check-leftovers", monitor: "look", count: 8, processes: "sleep (process 7) and 7 more" },
    "The checks of monitor look have left 8 processes running: sleep (process 7) and 7 more. Make the check program " +
    "stop the processes that it starts, or every check will add more.",
  ],
  [
    { kind: "fence-ready", fence: "aws", peer: "server2", found: { message: "it may stop i-1" } },
    'The fence "aws" passed its readiness check for powering off server2: it may stop i-1.',
  ],
  [
    {
      kind: "fence-unready",
      fence: "aws",
      peer: "server2",
      status: "error",
      found: { code: 5, message: "not allowed" },
    },
    `The fence "aws" can't power off server2. (5 : not allowed)`,
  ],
  [
    { kind: "tie-breaker-lost", name: "nat", failure: { message: "is silent" } },
    "The tie-breaker nat is unreachable: is silent.",
  ],
  [
    {
      kind: "file-goes-on",
      digest: "0123456789abcdef",
      changes: { monitors: ["web"], options: [], rules: [], added: [], tieBreakers: false, witness: false },
    },
    "The agent reloaded configuration 0123456789ab without restarting: it updated the checks or recovery rules of " +
    "the monitor web.",
  ],
  [
    { kind: "leftovers", group: "web", me: "server1", processes: "sleep (process 7)" },
    "web is down on server1, but processes that were started for it are still running: sleep (process 7). If that " +
    "is not intended, make the stop script stop them.",
  ],
  [
    { ...refused, from: "10.0.0.9", times: 1 },
    "Rejected a packet on the interconnect: its sender does not have this cluster's key, or it is meant for " +
    "another server (from 10.0.0.9).",
  ],
  [
    { ...refused, why: { kind: "no-peer", peer: "server7" }, times: 6_000 },
    "Rejected a packet on the interconnect: server7 is not listed in this server's cluster.yaml; 6000 times since " +
    "this was last logged.",
  ],
  [
    { kind: "more-trouble", times: 1 },
    "Some interconnect errors were not logged, because too many different errors are occurring.",
  ],
  [
    { kind: "drop-ins-killed", count: 5, suspects: ["a", "b", "c", "d", "e"], message: "it spins" },
    'The process shared by 5 drop-in plugins was killed: it spins. The suspected plugins are "a", "b", "c" and ' +
    "2 more. Baton splits them between two processes to find the faulty one.",
  ],
];

for (const [happening, sentence] of SENTENCES) {
  Deno.test(`sentence: ${happening.kind}${"times" in happening ? `, ${happening.times} times` : ""}`, () => {
    assert.equal(sentenceOf(info(happening)), sentence);
  });
}

Deno.test("sentence: a kind or a fact of another version is named, and nothing throws", () => {
  const later = { kind: "of-later", code: "claim", level: "info" } as unknown as Parameters<typeof sentenceOf>[0];
  assert.match(sentenceOf(later), /^"of-later"/);
  const why = { kind: "of-later" } as unknown as (typeof refused)["why"];
  assert.match(
    sentenceOf(info({ ...refused, why, times: 1 })),
    /Rejected .*: "of-later" \(unknown to this version of Baton\)/,
  );
});
