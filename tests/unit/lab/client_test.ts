/** Tests the client that the labs share. */
import assert from "node:assert/strict";
import { Client } from "../../kit/client.ts";
import { longestMs, totalMs } from "../../kit/intervals.ts";
import { ProbeClient } from "../../lab/network/client.ts";

function served(client, ...times) {
  client.answers.push(...times.map((atMs) => ({ atMs })));
  return client;
}

Deno.test("client: every outage counts, also one that has not ended", () => {
  const client = served(new Client(1_000), 0, 5_200, 9_000, 10_000);
  const outages = client.outages(5_000, 20_000);
  assert.deepEqual(outages, [{ fromMs: 5_200, toMs: 9_000 }, { fromMs: 10_000, toMs: 20_000 }]);
  assert.deepEqual([totalMs(outages), longestMs(outages)], [13_800, 10_000]);
  assert.deepEqual([client.servedSince(9_999), client.servedSince(10_000)], [true, false]);
});

Deno.test("client: without any answer, all the time is an outage", () => {
  assert.deepEqual(new Client().outages(10, 50), [{ fromMs: 10, toMs: 50 }]);
  assert.equal(new Client().servedSince(0), false);
});

Deno.test("client: in the network lab, an outage counts from the last answer before the fault", () => {
  const client = served(new ProbeClient(), 10, 100, 400, 450);
  assert.equal(client.outageMs(300, 460), 300);
  assert.equal(client.outageMs(300, 900), 450);
  client.forget(400);
  assert.deepEqual(client.servedMs, [400, 450]);
});

Deno.test("client: its disposal ends the request in flight, waits for it, and begins no other", async () => {
  const events = [];
  class Waiting extends Client {
    constructor() {
      super();
      this.loops.repeat(0, async () => {
        events.push("begun");
        await new Promise((resolve) => this.loops.signal.addEventListener("abort", () => setTimeout(resolve)));
        events.push("ended");
      });
    }
  }
  await new Waiting()[Symbol.asyncDispose]();
  assert.deepEqual(events, ["begun", "ended"]);
});
