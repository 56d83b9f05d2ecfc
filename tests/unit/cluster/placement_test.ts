import assert from "node:assert/strict";
import { clause } from "../../../core/messages/why.ts";
import { type Candidate, place } from "../../../core/cluster/groups/placement.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const candidate = (server: string, change: Partial<Candidate> = {}): Candidate => ({
  server,
  alive: true,
  ready: true,
  errors: 0,
  ...change,
});

Deno.test("the group's first server is chosen if it is eligible", () => {
  assert.deepEqual(place([candidate("server1"), candidate("server2")]), {
    server: "server1",
    why: { kind: "first", server: "server1" },
  });
});

Deno.test("the next server is chosen if the first is down, and the reason says why", () => {
  const gone = candidate("server1", { alive: false, ready: false, why: { kind: "silent", forMs: 3_001 } });
  assert.deepEqual(place([gone, candidate("server2")]), {
    server: "server2",
    why: { kind: "next", server: "server2", before: [{ server: "server1", is: { kind: "silent", forMs: 3_001 } }] },
  });
});

Deno.test("fewer recorded errors outrank the order (the stable policy)", async (t) => {
  const { server, why } = place([candidate("server1", { errors: 1 }), candidate("server2")]);
  assert.equal(server, "server2");
  await wording(t, clause(why));
});

Deno.test("with equal errors the order decides", () => {
  assert.equal(place([candidate("server1", { errors: 2 }), candidate("server2", { errors: 2 })]).server, "server1");
});

Deno.test("the server that an operator asked for outranks all others, but only if it is eligible", () => {
  const servers = [candidate("server1"), candidate("server2", { errors: 5 })];
  assert.equal(place(servers, { wanted: "server2" }).server, "server2");
  assert.equal(
    place([servers[0]!, candidate("server2", { ready: false, why: { kind: "not-ready" } })], { wanted: "server2" })
      .server,
    "server1",
  );
});

Deno.test("no server is chosen if none is eligible, and the reason names the cause for each", async (t) => {
  const { server, why } = place([
    candidate("server1", { alive: false, ready: false, why: { kind: "left" } }),
    candidate("server2", { ready: false, why: { kind: "has-no-vote", why: null } }),
  ]);
  assert.equal(server, undefined);
  await wording(t, clause(why));
});

Deno.test("a slow server ranks below a fast one, unless that one has more errors; a hung server ranks last", () => {
  const slow = { kind: "disk-took", tookMs: 1_500 } as const;
  const hung = { slow: { kind: "disk-waits", forMs: 9_000 }, hangs: true } as const;
  const of = (server: string, more: Partial<Candidate> = {}): Candidate => ({
    server,
    alive: true,
    ready: true,
    errors: 0,
    ...more,
  });
  assert.deepEqual(place([of("a", { slow }), of("b")]), {
    server: "b",
    why: { kind: "next", server: "b", before: [{ server: "a", is: slow }] },
  });
  assert.equal(place([of("a", { slow }), of("b")], { wanted: "a" }).server, "b", "even if somebody asked for it");
  assert.equal(place([of("a", { slow }), of("b", { errors: 1 })], { wanted: "a" }).server, "a");
  assert.equal(place([of("a", { slow }), of("b", { errors: 1 })]).server, "a");
  assert.equal(place([of("a", hung), of("b", { errors: 1 })], { wanted: "a" }).server, "b");
  assert.equal(place([of("a", hung), of("b", { errors: 1, slow })]).server, "b");
  assert.equal(place([of("a", hung)]).server, "a", "better late than never");
  assert.equal(place([of("a", { slow }), of("b")], { policy: "priority" }).server, "b");
});
