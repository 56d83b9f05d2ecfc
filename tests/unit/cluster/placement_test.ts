import assert from "node:assert/strict";
import { clause } from "../../../core/sentences/why.ts";
import { type Candidate, place } from "../../../core/cluster/groups/placement.ts";

const candidate = (server: string, change: Partial<Candidate> = {}): Candidate => ({
  server,
  alive: true,
  ready: true,
  errors: 0,
  ...change,
});

Deno.test("the first server of the group carries when it can", () => {
  assert.deepEqual(place([candidate("server1"), candidate("server2")]), {
    server: "server1",
    why: { kind: "first", server: "server1" },
  });
});

Deno.test("the next one carries when the first is gone, and the reason says why", () => {
  const gone = candidate("server1", { alive: false, ready: false, why: { kind: "silent", forMs: 3_001 } });
  assert.deepEqual(place([gone, candidate("server2")]), {
    server: "server2",
    why: { kind: "next", server: "server2", before: [{ server: "server1", is: { kind: "silent", forMs: 3_001 } }] },
  });
});

Deno.test("a server with fewer recorded errors comes before the order (the guide's stable server)", () => {
  const { server, why } = place([candidate("server1", { errors: 1 }), candidate("server2")]);
  assert.equal(server, "server2");
  assert.match(clause(why), /server1 has 1 uncleared failure of this group on record$/);
});

Deno.test("with equal errors the order decides", () => {
  assert.equal(place([candidate("server1", { errors: 2 }), candidate("server2", { errors: 2 })]).server, "server1");
});

Deno.test("the server an operator asked for comes before all, but only when it can carry", () => {
  const servers = [candidate("server1"), candidate("server2", { errors: 5 })];
  assert.equal(place(servers, { wanted: "server2" }).server, "server2");
  assert.equal(
    place([servers[0]!, candidate("server2", { ready: false, why: { kind: "not-ready" } })], { wanted: "server2" })
      .server,
    "server1",
  );
});

Deno.test("nobody carries when nobody can, and every server's excuse is told", () => {
  const { server, why } = place([
    candidate("server1", { alive: false, ready: false, why: { kind: "left" } }),
    candidate("server2", { ready: false, why: { kind: "has-no-vote", why: null } }),
  ]);
  assert.equal(server, undefined);
  assert.match(clause(why), /server1 has left the cluster gracefully, and server2 does not count toward quorum/);
});

Deno.test("a slow server is named after one that is not, unless that one has more errors; one that hangs after any", () => {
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
