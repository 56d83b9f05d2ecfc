/** Tests the transfer of a leaving server's vote to another server, with lost and reordered messages and restarts. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { type DurableState, emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import { type Parts, partsOf } from "../../../core/cluster/parts.ts";
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { type EngineState, newState } from "../../../core/cluster/state.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";

const SERVERS = ["server1", "server2", "server3"] as const;
const spec: ClusterSpec = {
  servers: SERVERS,
  tieBreaker: false,
  witness: false,
  timing: TIMING_PRESETS.fast,
  groups: [],
  monitors: [],
  emergencyStop: "shutdown",
};

/** A server reduced to its votes. */
class Node {
  /** The content of its disk. */
  durable: DurableState = emptyDurableState();
  state!: EngineState;
  parts!: Parts;
  /** Whether it has begun to leave. It then transfers its votes once, and accepts none. */
  isLeaving = false;
  #incarnations = 0;
  #sequence = 0;

  constructor(readonly name: string) {
    this.start(0);
  }

  start(nowMs: number): void {
    this.#incarnations += 1;
    this.isLeaving = false;
    const incarnation = `${this.name}-${this.#incarnations}`;
    const durable = structuredClone(this.durable);
    this.state = newState({
      spec,
      me: this.name,
      incarnation,
      durable,
      remembers: this.#incarnations > 1,
      nowMs,
      seed: 1,
    });
    this.parts = partsOf(spec, this.state);
  }

  /** Completes all pending disk writes. */
  sync(): void {
    const { local, disk } = this.parts;
    local.markDirty();
    const write = disk.nextWrite(false)!;
    this.durable = write.state;
    disk.finishWrite(write.number);
  }

  /** The votes that it claims to hold. */
  get votes(): string[] {
    return this.parts.disk.votes(this.parts.voteTransfer.votes);
  }

  heartbeat(nowMs: number): Heartbeat {
    this.state.local.nowMs = nowMs;
    this.state.local.sentMs = nowMs;
    const { local, peers } = this.parts;
    const acks: Heartbeat["acks"] = {};
    for (const other of local.others) {
      const ack = peers.ack(other);
      if (ack) acks[other] = ack;
    }
    return structuredClone({
      from: this.name,
      incarnation: local.incarnation,
      sequence: ++this.#sequence,
      sentMs: nowMs,
      acks,
      votes: this.votes,
      voterSet: spec.servers,
      groups: {},
      leaving: this.isLeaving,
      left: this.isLeaving,
      voteTransfer: this.parts.voteTransfer.forHeartbeat(),
      third: false,
      detectionMs: spec.timing.detectionMs,
    });
  }

  receive(heartbeat: Heartbeat, nowMs: number): void {
    this.state.local.nowMs = nowMs;
    const admitted = heartbeat.from === this.name ? undefined : this.parts.peers.admit(heartbeat);
    if (admitted) this.parts.voteTransfer.receive(admitted);
  }
}

/** An event that can affect a vote transfer. The tests run these in any order. */
type Act =
  | { do: "send"; from: number; to: number }
  | { do: "deliver"; pick: number; keep: boolean }
  | { do: "drop"; pick: number }
  | { do: "give"; from: number; to: number }
  | { do: "sync"; who: number }
  | { do: "restart"; who: number };

const who = fc.nat({ max: SERVERS.length - 1 });
const pick = fc.nat({ max: 30 });
const act: fc.Arbitrary<Act> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ do: fc.constant("send" as const), from: who, to: who }) },
  { weight: 6, arbitrary: fc.record({ do: fc.constant("deliver" as const), pick, keep: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("drop" as const), pick }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant("give" as const), from: who, to: who }) },
  { weight: 4, arbitrary: fc.record({ do: fc.constant("sync" as const), who }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant("restart" as const), who }) },
);

/** The three servers and the packets between them. */
class Mesh {
  readonly nodes = SERVERS.map((name) => new Node(name));
  readonly packets: { heartbeat: Heartbeat; to: Node }[] = [];
  nowMs = 1;

  constructor() {
    this.exchange(4);
  }

  perform(action: Act): void {
    this.nowMs += 10;
    const { nodes, packets, nowMs } = this;
    switch (action.do) {
      case "send":
        if (packets.length < 30) {
          packets.push({ heartbeat: nodes[action.from]!.heartbeat(nowMs), to: nodes[action.to]! });
        }
        return;
      case "deliver": {
        const at = action.pick % Math.max(1, packets.length);
        const packet = action.keep ? packets[at] : packets.splice(at, 1)[0];
        packet?.to.receive(structuredClone(packet.heartbeat), nowMs);
        return;
      }
      case "drop":
        packets.splice(action.pick % Math.max(1, packets.length), 1);
        return;
      case "give": {
        const giver = nodes[action.from]!;
        if (giver.isLeaving || action.from === action.to || !giver.parts.voteTransfer.knowsSerial) return;
        giver.isLeaving = true;
        giver.parts.voteTransfer.give(nodes[action.to]!.name);
        return;
      }
      case "sync":
        return nodes[action.who]!.sync();
      case "restart":
        nodes[action.who]!.start(nowMs);
    }
  }

  /** Delivers heartbeats between all servers, `rounds` times. */
  exchange(rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      for (const from of this.nodes) {
        this.nowMs += 10;
        from.sync();
        const heartbeat = from.heartbeat(this.nowMs);
        for (const to of this.nodes) to.receive(structuredClone(heartbeat), this.nowMs + 1);
      }
    }
  }

  /** For each vote, the servers that would cast it now. */
  get voteHolders(): Map<string, string[]> {
    return new Map(
      SERVERS.map((vote) => [vote, this.nodes.filter(({ votes }) => votes.includes(vote)).map(({ name }) => name)]),
    );
  }
}

Deno.test("no vote ever has two holders, whatever happens to the messages", async () => {
  await fc.assert(
    fc.property(fc.array(act, { minLength: 20, maxLength: 120 }), (acts) => {
      const mesh = new Mesh();
      for (const action of acts) {
        mesh.perform(action);
        for (const [vote, voteHolders] of mesh.voteHolders) {
          assert.ok(voteHolders.length <= 1, `the vote of ${vote} is held by ${voteHolders.join(" and ")}`);
        }
      }
    }),
    { numRuns: 400 },
  );
});

Deno.test("once all servers are back and reachable, each holds its own vote again", async () => {
  await fc.assert(
    fc.property(fc.array(act, { minLength: 20, maxLength: 120 }), (acts) => {
      const mesh = new Mesh();
      for (const action of acts) mesh.perform(action);
      mesh.packets.length = 0;
      for (const node of mesh.nodes) node.start(mesh.nowMs);
      mesh.exchange(12);
      for (const [vote, voteHolders] of mesh.voteHolders) assert.deepEqual(voteHolders, [vote]);
    }),
    { numRuns: 300 },
  );
});

Deno.test("a server that may have lost its serial number keeps its vote until it has reached all servers", () => {
  const mesh = new Mesh();
  const [first, second, third] = mesh.nodes as [Node, Node, Node];
  assert.ok(first.parts.voteTransfer.knowsSerial);
  first.parts.voteTransfer.give(second.name);
  mesh.exchange(3);
  assert.deepEqual(mesh.voteHolders.get("server1"), ["server2"]);
  first.start(mesh.nowMs);
  mesh.exchange(4);
  assert.deepEqual(mesh.voteHolders.get("server1"), ["server1"]);

  first.durable = emptyDurableState();
  first.start(mesh.nowMs);
  assert.ok(!first.parts.voteTransfer.knowsSerial);
  for (let round = 0; round < 4; round++) {
    first.receive(third.heartbeat(mesh.nowMs += 10), mesh.nowMs);
    third.receive(first.heartbeat(mesh.nowMs += 10), mesh.nowMs);
  }
  assert.ok(first.parts.peers.everHeard("server3"));
  assert.ok(!first.parts.voteTransfer.knowsSerial, "server2, which had the vote, has not been heard");
  mesh.exchange(4);
  assert.ok(first.parts.voteTransfer.knowsSerial);
  assert.equal(first.durable.voteTransfer.serial, 1, "and has told that number 1 is used up");
});
