/** The largest supported cluster: 32 servers, 8 groups, long names, real engines and real packets. */
import assert from "node:assert/strict";
import type { JournalEvent } from "../../../core/cluster/reasons/journal_events.ts";
import { describeView } from "../../../core/messages/view.ts";
import { Interconnect } from "../../../core/agent/interconnect/interconnect.ts";
import { encodeState, StateReader } from "../../../core/agent/interconnect/heartbeat_state.ts";
import { pack, unpack } from "../../../core/agent/interconnect/packet.ts";
import { joinedDurableState } from "../../../core/cluster/votes/durable.ts";
import { Engine } from "../../../core/cluster/engine.ts";
import type { Event } from "../../../core/cluster/events.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { reportOf } from "../../../core/status/report.ts";
import { renderReport } from "../../../core/status/text.ts";
import { styleFor } from "../../../core/base/style.ts";
import { MAX_SERVERS } from "../../../core/config/servers.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { step } from "../../unit/cluster/quick_disk.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { until } from "../../kit/wait.ts";

const KEY = new TextEncoder().encode("k".repeat(64));
const GROUPS = 8;
/** Names may have 63 characters. These are about as long as EC2 host names. */
const SERVERS = Array.from({ length: MAX_SERVERS }, (_, n) => `ip-10-0-${n}-10.ap-northeast-1.compute.internal`);
/** The capacity of two frames of 1500 bytes. */
const TWO_FRAMES = 2 * (1_500 - 28);

const SPEC: ClusterSpec = {
  servers: SERVERS,
  tieBreaker: true,
  witness: false,
  timing: TIMING_PRESETS.standard,
  emergencyStop: "shutdown",
  monitors: [],
  groups: Array.from({ length: GROUPS }, (_, n) => ({
    name: `failover${n + 1}`,
    servers: [...SERVERS.slice(n), ...SERVERS.slice(0, n)],
    startup: "auto",
    failover: "auto",
    failback: "manual",
    resources: [{
      name: `awsvip${n + 1}`,
      address: true,
      activateRetries: 5,
      deactivateRetries: 0,
      deactivateFinalAction: "shutdown",
    }],
  })),
};

interface Step {
  me: string;
  event: Event;
}

interface Run {
  engines: Map<string, Engine>;
  /** The largest packet, and the largest heartbeat as JSON, in bytes. */
  packetBytes: number;
  jsonBytes: number;
  latest: Map<string, Heartbeat>;
}

/** Runs the servers in `up` for `forMs`. Every heartbeat is encoded as a real packet. Resources take no time. */
function run(up: readonly string[], forMs: number): Run {
  // A clock reading with full precision, as in an agent.
  const startMs = 86_400_000.123456;
  const engines = new Map(up.map((me, index) => [
    me,
    new Engine({
      spec: SPEC,
      me,
      incarnation: crypto.randomUUID(),
      durable: joinedDurableState(me),
      remembers: true,
      nowMs: startMs,
      seed: index,
    }),
  ]));
  const result: Run = { engines, packetBytes: 0, jsonBytes: 0, latest: new Map() };
  // The events for the next millisecond. Ticks and the tie-breaker come every 400 ms.
  let next: Step[] = up.flatMap((me) => SPEC.groups.map(({ name }) => ({ me, event: { type: "swept", group: name } })));
  let tickMs = startMs;
  for (let nowMs = startMs; nowMs < startMs + forMs; nowMs = next.length > 0 ? nowMs + 1.0731 : tickMs) {
    const due = next;
    next = [];
    if (nowMs >= tickMs) {
      tickMs += 400.0137;
      for (const me of up) {
        due.push({
          me,
          event: { type: "tie-breaker", startedMs: nowMs, reached: true, message: "it answered" },
        });
        due.push({ me, event: { type: "tick" } });
      }
    }
    // A server's latest heartbeat supersedes its earlier ones.
    const sent = new Map<string, Heartbeat>();
    for (const { me, event } of due) {
      const { heartbeat, commands } = step(engines.get(me)!, event, nowMs);
      if (heartbeat) sent.set(me, heartbeat);
      for (const command of commands) {
        if (command.do !== "activate") continue;
        const { group, epoch, resource } = command;
        next.push({ me, event: { type: "activated", group, epoch, resource } });
      }
    }
    for (const heartbeat of sent.values()) {
      result.latest.set(heartbeat.from, heartbeat);
      result.jsonBytes = Math.max(result.jsonBytes, JSON.stringify(heartbeat).length);
      next.push(...through(heartbeat, up.filter((me) => me !== heartbeat.from), result));
    }
  }
  return result;
}

/** Encodes and decodes a heartbeat. Each receiver gets its own header and the same state. */
function through(heartbeat: Heartbeat, others: readonly string[], result: Run): Step[] {
  const [news, reader] = [encodeState(heartbeat), new StateReader()];
  return others.map((me) => {
    const packet = pack(KEY, "cluster", me, heartbeat, news);
    result.packetBytes = Math.max(result.packetBytes, packet.length);
    const unpacked = unpack(KEY, "cluster", me, packet, reader);
    assert.ok(typeof unpacked === "object", String(unpacked));
    reader.keep();
    return { me, event: { type: "heartbeat", heartbeat: unpacked } };
  });
}

let whole: Run | undefined;
/** All servers, until the groups are up. */
const runWhole = () => whole ??= run(SERVERS, 3_000);

/** Returns each group's active server, as the engines report it. */
function activeServers({ engines }: Run): (string | null)[] {
  return SPEC.groups.map(({ name }) => {
    const online = [...engines].filter(([, engine]) =>
      engine.view().groups.some((group) => group.name === name && group.status === "online")
    );
    assert.ok(online.length <= 1, `${name} is online on ${online.length} servers`);
    return online[0]?.[0] ?? null;
  });
}

Deno.test("32 servers: each group on its first server, and every heartbeat passes the schema and fits two frames", () => {
  const all = runWhole();
  assert.deepEqual(activeServers(all), SERVERS.slice(0, GROUPS));
  assert.ok(all.packetBytes <= TWO_FRAMES, `${all.packetBytes} bytes`);
  assert.ok(all.jsonBytes > TWO_FRAMES, `${all.jsonBytes} bytes would have fit as they were`);
  assert.equal(Object.keys(all.latest.get(SERVERS[0]!)!.acks).length, MAX_SERVERS - 1);
  const view = all.engines.get(SERVERS[MAX_SERVERS - 1]!)!.view();
  assert.deepEqual(
    [view.votes.total, view.votes.majority, view.votes.visible.length],
    [MAX_SERVERS + 1, 17, MAX_SERVERS + 1],
  );

  const report = reportOf({
    version: "1",
    cluster: "c",
    server: view.me,
    configDigest: "",
    startedAt: "",
    view: describeView(view),
    tieBreakers: [
      { name: "nat", type: "ping", reached: true, message: "it answered", failure: null },
      { name: "endpoint", type: "tcp", reached: false, message: "no answer", failure: { message: "no answer" } },
    ],
    fence: null,
    witness: null,
    paths: [],
    modules: [],
    checks: {},
    reasons: [],
  }, Date.now());
  const lines = renderReport(report, styleFor(false));
  const text = lines.join("\n");
  assert.match(text, /^Votes: 33 of 33 reachable, 17 needed$/m);
  assert.ok(lines.includes("The tie-breaker nat (a weak vote): reachable"), text);
  assert.ok(lines.includes("The tie-breaker endpoint (a weak vote): unreachable: no answer"), text);
  for (const server of SERVERS) assert.ok(lines.some((line) => new RegExp(`^${server} +online `).test(line)), text);
  assert.deepEqual(lines.filter((line) => line.length > 80), []);
});

Deno.test("32 servers: with the tie-breaker half of them are a majority, one fewer is none", () => {
  const half = run(SERVERS.slice(0, 16), 13_000);
  assert.deepEqual(activeServers(half), SERVERS.slice(0, GROUPS));
  const fewer = run(SERVERS.slice(0, 15), 13_000);
  assert.deepEqual(activeServers(fewer), Array(GROUPS).fill(null));
  for (const { packetBytes } of [half, fewer]) assert.ok(packetBytes <= TWO_FRAMES, `${packetBytes} bytes`);
});

Deno.test("32 servers: heartbeats that all arrive at once are all received", async () => {
  const heartbeats = runWhole().latest;
  const ports = freePorts(MAX_SERVERS);
  const at = (index: number) => [{ host: "127.0.0.1", port: ports[index]! }];
  const received = new Map(SERVERS.map((server) => [server, new Set<string>()]));
  const troubles: JournalEvent[] = [];
  const wires: Interconnect[] = [];
  try {
    for (const [index, me] of SERVERS.entries()) {
      wires.push(
        await Interconnect.open({
          cluster: "cluster",
          me,
          keys: new KeyRing([KEY]),
          own: at(index),
          peers: new Map(SERVERS.flatMap((name, other) => name === me ? [] : [[name, at(other)]])),
          onHeartbeat: ({ from }) => void received.get(me)!.add(from),
          onUnclear: () => {},
          onTrouble: (journalEvent) => void troubles.push(journalEvent),
        }),
      );
    }
    // Send synchronously, so that no server reads before the last has sent.
    for (const [index, wire] of wires.entries()) wire.send(heartbeats.get(SERVERS[index]!)!);
    await until("all are heard", () => [...received.values()].every(({ size }) => size === MAX_SERVERS - 1));
    assert.deepEqual(troubles, []);
  } finally {
    for (const wire of wires) await wire.close();
  }
});
