/**
 * Tests a restarted agent that has not yet probed a frozen group. It must still stop the group if another server may
 * have it. A pin is the voters' record that a group is frozen on a server.
 */
import assert from "node:assert/strict";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Command, Event } from "../../../core/cluster/events.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { clusterOf } from "../../sim/kinds.ts";

const spec = clusterOf("two", 1);
const group = spec.groups[0]!.name;

/** Returns an engine that has stored the group's pin to server1 with this number. */
function engineOf(me: string, number: number): Engine {
  const pins = { [group]: { server1: { number, ...(number === 1 ? { boot: "boot" } : {}) } } };
  const voteRecords = { [group]: { epoch: 4, holder: "server1", won: true, released: false } };
  const durable = { ...emptyDurableState(), pins, voteRecords };
  return new Engine({ spec, me, incarnation: me, durable, remembers: true, nowMs: 0, seed: 1, boot: "boot" });
}

/** Returns the commands of server1 while it exchanges heartbeats with server2. Disk writes complete at once. */
function exchange(one: Engine, two: Engine): Command[] {
  const commands: Command[] = [];
  const step = (engine: Engine, event: Event, nowMs: number): void => {
    const { commands: given, persist, heartbeat } = engine.step(event, nowMs);
    if (engine === one) commands.push(...given);
    if (persist) step(engine, { type: "written", number: persist.number }, nowMs);
    if (heartbeat) step(engine === one ? two : one, { type: "heartbeat", heartbeat }, nowMs + 1);
  };
  for (let nowMs = 0; nowMs < 2_000; nowMs += 100) {
    step(one, { type: "tick" }, nowMs);
    step(two, { type: "tick" }, nowMs + 50);
  }
  return commands;
}

Deno.test("freeze: a group that may be running here is stopped if its pin has been ended", () => {
  const one = engineOf("server1", 1);
  assert.equal(one.queries.adopts(group), true);
  assert.ok(exchange(one, engineOf("server2", 2)).some((command) => command.do === "emergency-stop"));
  assert.equal(one.queries.adopts(group), false);
});

Deno.test("freeze: a group that may be running here is left alone while its pin is in force", () => {
  const one = engineOf("server1", 1);
  assert.deepEqual(exchange(one, engineOf("server2", 1)).filter((command) => "group" in command), []);
  assert.equal(one.queries.adopts(group), true);
});
