/**
 * Tests a server whose packets arrive but can't be used. Every front end must name the cause, and not just call the
 * server unreachable.
 */
import assert from "node:assert/strict";
import type { AgentView } from "../../../core/agent/agent.ts";
import type { BeaconPacket } from "../../../core/agent/interconnect/beacon_packet.ts";
import { packBeacon } from "../../../core/agent/interconnect/beacon_packet.ts";
import { Beacons, type Origin, type UnclearEvent } from "../../../core/agent/interconnect/beacons.ts";
import type { Status } from "../../../core/cli/agent_client.ts";
import { reportOf } from "../../../core/status/report.ts";
import { renderReport } from "../../../core/status/text.ts";
import { styleFor } from "../../../core/base/style.ts";
import { UNCLEAR_CODE } from "../../../core/cluster/protocol/unusable_packets.ts";
import { causesOf, meaningOf } from "../../../core/explain/codes.ts";
import { explainName } from "../../../core/explain/subject.ts";
import { readFrom } from "../http/endpoint.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const KEY = new TextEncoder().encode("k".repeat(64));
const AT: Origin = { host: "10.0.0.2", port: 7710, path: 0 };

/** Returns what server1's interconnect reports about server2 after an unusable packet. */
function reportAfter(provoke: (beacons: Beacons) => void): UnclearEvent {
  const reported: UnclearEvent[] = [];
  provoke(
    new Beacons({
      cluster: "c",
      me: "server1",
      keys: { for: () => KEY },
      peers: new Map([["server2", [AT]]]),
      post: () => {},
      reply: () => {},
      onUnclear: (event) => reported.push(event),
    }),
  );
  assert.equal(reported.length, 1);
  return reported[0]!;
}

/** Delivers beacons (small packets) from server2 whose heartbeats never arrive. */
function deliverOnlyBeacons(beacons: Beacons): void {
  for (const sentMs of [1, 2]) {
    const moment = { incarnation: "x", sentMs };
    const beacon: BeaconPacket = {
      cluster: "c",
      from: "server2",
      to: "server1",
      kind: "here",
      moment,
      echo: null,
      bytes: 900,
    };
    beacons.receiveBeacon(packBeacon(KEY, beacon), KEY, AT);
  }
}

/** For each cause: how to provoke it, and what `baton explain` must name. */
const CAUSES: Record<string, [come: (beacons: Beacons) => void, explained: RegExp]> = {
  key: [(beacons) => beacons.noteUnreadable("key", "", AT), /different keys/],
  name: [
    (beacons) =>
      void beacons.checkWrongAddress("server2", { incarnation: "x", sentMs: 1 }, { ...AT, host: "10.0.0.9" }),
    /same server name/,
  ],
  size: [deliverOnlyBeacons, /loses large packets/],
};

function viewOf({ cause, message }: UnclearEvent): AgentView {
  const server = { status: "online", silentMs: null, unclear: null, votes: [], noPower: false };
  return {
    cluster: "c",
    server: "server1",
    view: {
      me: "server1",
      votes: { held: ["server1"], total: 3, majority: 2, visible: ["server1"], quorum: true },
      disk: { lastMs: 3, waitingMs: null, slow: null },
      servers: [{ ...server, name: "server1" }, {
        ...server,
        name: "server2",
        status: "offline",
        unclear: { cause, message },
      }],
      groups: [],
      monitors: [],
    },
    tieBreakers: [],
    paths: [{ server: "server2", path: 0, address: "10.0.0.2:7710", silentMs: 10 }],
    checks: {},
    modules: [],
    dropIns: [],
    reasons: [],
  } as unknown as AgentView;
}

for (const [cause, [provoke, explained]] of Object.entries(CAUSES)) {
  Deno.test(`unusable packets because of their ${cause}: status, explain and metrics name the cause`, async (t) => {
    const reported = reportAfter(provoke);
    assert.equal(reported.cause, cause);
    const view = viewOf(reported);

    const text = renderReport(reportOf(view as unknown as Status, 0), styleFor(false)).join("\n");
    await wording(t, text.slice(text.indexOf("WARNING: server2")).split("\n\n")[0]!);
    assert.ok(text.replace(/\s+/g, " ").includes(reported.message), text);
    assert.match(text, /^ {2}- .*baton explain server2$/m);

    const [server] = explainName(view, "server2", 0);
    const [failed] = server!.failures;
    assert.deepEqual([failed?.code, failed?.message], [UNCLEAR_CODE + 100, reported.message]);
    const { shown } = causesOf(meaningOf(UNCLEAR_CODE)!.entry, failed);
    assert.equal(shown.length, 1, "one cause, and no other");
    assert.match(shown[0]!.what, explained);
    assert.ok(server!.todo[1]!.includes(shown[0]!.remedy), server!.todo.join("\n"));
    assert.match(server!.todo[2]!, /baton confirm-stopped server2 --yes$/);

    const metrics = await readFrom({ view: () => view }, "/metrics");
    const sample = `baton_server_not_understood{server="server2",cause="${cause}"} 1`;
    assert.ok((await metrics.text()).split("\n").includes(sample), sample);
  });
}
