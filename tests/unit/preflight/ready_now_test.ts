import assert from "node:assert/strict";
import type { GroupView } from "../../../core/cluster/view.ts";
import { readyNow } from "../../../core/features/preflight/report.ts";

type Server = Partial<GroupView["servers"][number]>;

const foreseen = { group: "web", server: "server1", ready: true, message: "server1 is ready to run web" };

function group(server: Server, carrier: string | null = null): GroupView {
  return {
    name: "web",
    carrier,
    servers: [{ name: "server1", ready: true, why: null, errors: 0, ...server }],
  } as GroupView;
}

Deno.test("ready now: a look ahead that found nothing, by a server that is heard and not resting; with its age", () => {
  assert.deepEqual(readyNow(foreseen, group({}), 40_400), {
    ...foreseen,
    message: "server1 is ready to run web (checked 40 s ago)",
  });
});

Deno.test("ready now: a dead, isolated or resting server is not ready, whatever its last look found", () => {
  const excuses = [
    [{ kind: "silent", forMs: 12 }, "has been unreachable for 12 ms"],
    [{ kind: "cools-down", forMs: 19_500 }, "failed to start the group and will not retry for 20 s"],
  ] as const;
  for (const [why, text] of excuses) {
    const { ready, message } = readyNow(foreseen, group({ ready: false, why }), 1_000);
    assert.deepEqual([ready, message], [false, `server1 can't take over web now: it ${text}`]);
    assert.equal(readyNow({ ...foreseen, ready: null }, group({ ready: false, why }), null).ready, false);
  }
});

Deno.test("ready now: what would fail is said first, and the carrier is called so", () => {
  const failing = { ...foreseen, ready: false, message: "server1 would fail to take over web: db (5 : no)" };
  const silent = group({ ready: false, why: { kind: "silent", forMs: 12 } });
  assert.match(readyNow(failing, silent, 9_000).message, /would fail to take over web.*checked 9\.0 s ago/);
  assert.match(
    readyNow(foreseen, group({ ready: false, why: null }, "server1"), 1).message,
    /^server1 is the active server of web; /,
  );
  assert.deepEqual(readyNow(foreseen, undefined, null), foreseen);
});
