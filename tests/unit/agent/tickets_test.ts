/** Tests the single-use tickets that protect RPCs between agents against replay. */
import assert from "node:assert/strict";
import { Sealer } from "../../../core/agent/channel/sealer.ts";
import { MAX_USED_TICKETS, TICKET_TTL_MS, Tickets } from "../../../core/agent/channel/app.ts";

Deno.test("tickets: a ticket is valid for one request, for a limited time, and only at its issuer", async () => {
  let nowMs = 0;
  const [tickets, others] = [new Tickets(new Sealer(), () => nowMs), new Tickets(new Sealer(), () => nowMs)];
  const text = await tickets.issue("server1");
  const ticket = await tickets.read(text);
  assert.equal(ticket?.from, "server1");
  assert.equal(await others.read(text), undefined, "another life has another secret");
  assert.equal(tickets.use(ticket), true);
  assert.equal(tickets.use(ticket), false);
  const late = await tickets.read(await tickets.issue("server1"));
  nowMs = TICKET_TTL_MS;
  assert.equal(tickets.use(ticket), false, "it is remembered for as long as it is good");
  nowMs += 1;
  assert.equal(tickets.use(late!), false, "too late");
  assert.equal(await tickets.read(text), undefined);
  assert.equal(tickets.use(ticket), false);
});

Deno.test("tickets: only a limited number of used tickets is remembered, and more are refused until the oldest expire", () => {
  let nowMs = 0;
  const tickets = new Tickets(new Sealer(), () => nowMs);
  const ticket = (id: number) => ({ id: String(id), from: "server1", issuedMs: nowMs });
  for (let id = 0; id < MAX_USED_TICKETS; id++) assert.equal(tickets.use(ticket(id)), true);
  assert.equal(tickets.use(ticket(MAX_USED_TICKETS)), false);
  nowMs = TICKET_TTL_MS + 1;
  assert.equal(tickets.use(ticket(MAX_USED_TICKETS)), true);
});
