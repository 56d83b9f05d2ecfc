import assert from "node:assert/strict";
import type { GroupView } from "../../../core/cluster/view.ts";
import { readyNow } from "../../../core/features/preflight/report.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

type Server = Partial<GroupView["servers"][number]>;

const PREFLIGHT = { group: "web", server: "server1", ready: true, message: "server1 is ready to run web" };

function group(server: Server, activeServer: string | null = null): GroupView {
  return {
    name: "web",
    carrier: activeServer,
    servers: [{ name: "server1", ready: true, why: null, errors: 0, ...server }],
  } as GroupView;
}

Deno.test("ready now: a reachable server that is not cooling down and whose preflight passed is ready, with the age of the preflight", () => {
  assert.deepEqual(readyNow(PREFLIGHT, group({}), 40_400), {
    ...PREFLIGHT,
    message: "server1 is ready to run web (checked 40 s ago)",
  });
});

Deno.test("ready now: a server that is dead, isolated or cooling down is not ready, whatever its preflight found", async (t) => {
  for (const why of [{ kind: "silent", forMs: 12 }, { kind: "cools-down", forMs: 19_500 }] as const) {
    const { ready, message } = readyNow(PREFLIGHT, group({ ready: false, why }), 1_000);
    assert.equal(ready, false);
    await wording(t, message);
    assert.equal(readyNow({ ...PREFLIGHT, ready: null }, group({ ready: false, why }), null).ready, false);
  }
});

Deno.test("ready now: a predicted failure comes first, and the active server is named as such", () => {
  const failing = { ...PREFLIGHT, ready: false, message: "db has failed" };
  const silent = group({ ready: false, why: { kind: "silent", forMs: 12 } });
  assert.match(readyNow(failing, silent, 9_000).message, /db has failed.*checked 9\.0 s ago/);
  assert.match(
    readyNow(PREFLIGHT, group({ ready: false, why: null }, "server1"), 1).message,
    /^server1 .*active server .*web; /,
  );
  assert.deepEqual(readyNow(PREFLIGHT, undefined, null), PREFLIGHT);
});
