/** Of the servers that present the same edit, exactly one applies it. */
import assert from "node:assert/strict";
import { agreementOn } from "../../../../core/features/apply/presented.ts";

/** Returns the servers that would apply the edit. `presents`: the digest that each server advertises. */
function leaders(presents, staying = Object.keys(presents)) {
  const edit = { shared: "edit", config: { digest: "new", servers: staying.map((name) => ({ name })) } };
  const servers = Object.keys(presents).map((name) => ({ name, status: "online" }));
  const peers = { of: (name) => ({ running: "old", presents: presents[name] }) };
  return staying.filter((me) => presents[me] === "edit" && agreementOn(edit, { me, servers }, peers).leads);
}

Deno.test("presented edit: the first server by name applies it", () => {
  assert.deepEqual(leaders({ c: "edit", a: "edit", b: "edit" }), ["a"]);
});

Deno.test("presented edit: a server that presents something else, or that the edit removes, is skipped", () => {
  assert.deepEqual(leaders({ a: undefined, b: "edit", c: "edit" }), ["b"]);
  assert.deepEqual(leaders({ a: "other", b: "edit", c: "edit" }), ["b"]);
  assert.deepEqual(leaders({ a: "edit", b: "edit", c: "edit" }, ["b", "c"]), ["b"]);
});
