import { localClock } from "../../../core/base/local_time.ts";
import type { GroupView } from "../../../core/cluster/view.ts";
import { whereIs } from "../../../core/explain/where.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const NOW = Date.parse("2026-01-01T14:15:05.000Z");

function group(more: Partial<GroupView>): GroupView {
  const voteRecord = { epoch: 4, holder: null, won: false, released: false };
  return { name: "web", carrier: null, known: true, lastKnown: null, voteRecord, ...more } as GroupView;
}

Deno.test("where: a group is called inactive only by a server that can know it", async (t) => {
  const voteRecord = { epoch: 4, holder: "server2", won: true, released: false };
  const groups = {
    "active": group({ carrier: "server1" }),
    "down": group({}),
    "unknown, seen earlier": group({ known: false, lastKnown: { server: "server2", agoMs: 90_000 } }),
    "unknown, acquired": group({ known: false, voteRecord }),
    "unknown, released": group({ known: false, voteRecord: { ...voteRecord, released: true } }),
  };
  const lines = Object.entries(groups).map(([label, view]) => `${label}: ${whereIs(view, NOW)}`);
  await wording(t, lines.map((line) => line.replace(localClock(NOW - 90_000), "TIME")));
});
