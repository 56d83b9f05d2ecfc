import assert from "node:assert/strict";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { Access, InvalidTokenLimiter, MAX_INVALID_TOKENS } from "../../../core/http/access.ts";
import { hashOf, newToken, rightOf } from "../../../core/http/tokens.ts";

const [view, operate] = [newToken("view"), newToken("operate")];

function accessTo(more: { open?: boolean } = {}) {
  const reasons: Reason[] = [];
  const access = new Access({ token: "own", open: true, record: (recorded) => reasons.push(...recorded), ...more });
  access.hashes = { view: hashOf(view), operate: hashOf(operate) };
  return { access, reasons };
}

Deno.test("access: on the local machine anyone may read, and the agent's own token may operate", () => {
  const { access } = accessTo();
  const rights = [undefined, "Bearer own", `Bearer ${view}`, `bearer  ${operate}`, "Bearer wrong", "own", "Basic own"]
    .map((header) => access.local(header, "127.0.0.1").right);
  assert.deepEqual(rights, ["view", "operate", "view", "operate", "none", "none", "none"]);
  const tokens = [undefined, "Bearer own", `Bearer ${view}`, `Bearer ${operate}`, "Bearer wrong"]
    .map((header) => access.local(header, "127.0.0.1").token);
  assert.deepEqual(tokens, ["none", "own", "view", "operate", "wrong"]);
  assert.equal(accessTo({ open: false }).access.local(undefined, "127.0.0.1").right, "none");
});

Deno.test("access: from other machines everything needs a token of its own", () => {
  const { access } = accessTo();
  const answers = [undefined, "Bearer own", `Bearer ${view}`, `Bearer ${operate}`].map((header) => {
    const caller = access.remote(header, "10.0.0.9");
    return [caller.right, caller.denial().status];
  });
  assert.deepEqual(answers, [["none", 401], ["none", 401], ["view", 403], ["operate", 403]]);
});

Deno.test("access: after ten wrong tokens an address is blocked for a minute, and the journal says so once", () => {
  const { access, reasons } = accessTo();
  const wrong = () => access.remote("Bearer wrong", "10.0.0.9").denial();
  assert.deepEqual(Array.from({ length: 13 }, () => wrong().status), [...Array(11).fill(401), 429, 429]);
  const right = access.remote(`Bearer ${operate}`, "10.0.0.9");
  assert.deepEqual([right.right, right.denial().details.headers], ["none", { "Retry-After": "60" }]);
  assert.equal(right.token, "blocked");
  assert.equal(access.remote(`Bearer ${operate}`, "10.0.0.8").right, "operate");
  assert.equal(access.remote(undefined, "10.0.0.9").denial().status, 401, "health checks go on");
  assert.deepEqual(reasons.map(({ kind }) => kind), ["tokens-refused"]);
  for (let count = 0; count < 100; count++) access.local("Bearer wrong", "127.0.0.1");
  assert.equal(access.local("Bearer own", "127.0.0.1").right, "operate", "nobody here keeps the operator out");
});

Deno.test("wrong tokens: an IPv6 address counts with its network, and only a limited number of addresses is remembered", () => {
  const wrong = new InvalidTokenLimiter();
  for (let count = 0; count <= MAX_INVALID_TOKENS; count++) wrong.add(`2001:db8:1:2::${count}`, 0);
  const blocked = ["2001:db8:1:2:3:4:5:6", "2001:db8:1:3::1", "2001:db8::1"].map((address) => wrong.blocks(address, 1));
  assert.deepEqual(blocked, [true, false, false]);
  assert.deepEqual([wrong.blocks("2001:db8:1:2::1", 59_999), wrong.blocks("2001:db8:1:2::1", 60_000)], [true, false]);
  for (let count = 0; count < 1_100; count++) wrong.add(`10.0.${count >> 8}.${count & 255}`, 0);
  assert.equal(wrong.blocks("2001:db8:1:2::1", 1), false, "the oldest is forgotten");
});

Deno.test("tokens: only a token that was created grants access, and a missing hash matches none", () => {
  assert.equal(rightOf(view, { view: hashOf(view) }), "view");
  assert.equal(rightOf(view, { operate: hashOf(operate) }), undefined);
  assert.equal(rightOf("", {}), undefined);
});
