/** While a drill isolates a server, its requests to anything outside the cluster are blocked too. */
import assert from "node:assert/strict";
import { Isolation } from "../../../core/agent/interconnect/isolation.ts";
import { Arbiters } from "../../../core/agent/arbiters.ts";
import type { Event } from "../../../core/cluster/events.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { normal } from "../../../core/plugin/verdict.ts";
import { until } from "../../kit/wait.ts";
import { contextsOn, FakeOs, tieBreaker } from "../../unit/agent/helpers.ts";

const DETECTION_MS = 8_000;

Deno.test("an isolated server reaches nothing, and fences no other server before that one's heartbeats could arrive again", async () => {
  const contexts = contextsOn(new FakeOs());
  let nowMs = 0;
  const clock = { nowMs: () => nowMs };
  const isolation = new Isolation(clock);
  const events: Event[] = [];
  const stopped: string[] = [];
  const config = {
    cluster: "c",
    aws: {},
    timing: { detectionMs: DETECTION_MS },
    servers: [{ name: "server1" }, { name: "server2" }],
    quorum: [tieBreaker("nat", () => Promise.resolve(normal("answers")))],
    tieBreaker: "any",
    preflight: { intervalMs: 0 },
    witness: {
      name: "votes",
      type: "fake",
      plugin: { read: () => Promise.resolve(null) },
      options: new Map([["server1", {}]]),
      timeoutMs: 1_000,
    },
    fence: {
      type: "fake",
      plugin: {
        ready: () => Promise.resolve(normal("it runs")),
        stop: ({ target }: { target: string }) => {
          stopped.push(target);
          return Promise.resolve("it is off");
        },
      },
      options: new Map([["server1", {}], ["server2", {}]]),
      timeoutMs: 1_000,
      intervalMs: 60_000,
      wait: "auto",
    },
  } as unknown as ClusterConfig;
  const outside = new Arbiters({ config, server: "server1" }, {
    contexts,
    clock,
    isolation,
    timing: () => config.timing,
    lastHeard: () => undefined,
    handle: (event) => void events.push(event),
    record: () => {},
  });
  /** Calls all three targets. Returns which of them were reached. */
  const reached = async () => {
    events.length = 0;
    outside.witness!.submit({ do: "witness-read", group: "g", request: 1 });
    await outside.fencing.fenceServer("server2", 1);
    const answer = <Type extends Event["type"]>(type: Type) => events.find((event) => event.type === type);
    await until("answers", () => answer("witness") !== undefined && answer("tie-breaker") !== undefined);
    return events.flatMap((event) =>
      event.type === "witness"
        ? [event.outcome.kind !== "unreached"]
        : event.type === "tie-breaker"
        ? [event.reached]
        : event.type === "fenced"
        ? [event.stopped]
        : []
    );
  };
  try {
    isolation.begin(60_000);
    await outside.start();
    assert.ok((await reached()).every((each) => !each));
    assert.equal(stopped.length, 0);
    nowMs = 60_000 + DETECTION_MS - 1;
    await reached();
    assert.equal(stopped.length, 0);
    nowMs += 1;
    await until("the answers of before are over", async () => (await reached()).every((each) => each));
    assert.ok(stopped.includes("server2"));
  } finally {
    await outside.close();
    contexts.close();
  }
});
