import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { PacketFilter } from "../../../core/agent/interconnect/packet_filter.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { UnprovenIncarnations } from "../../../core/agent/interconnect/unproven_incarnations.ts";

const PLACES = 4;
const TURN_MS = 5_000;
const MAX_INCARNATIONS = 64;
/** The packet limit for one incarnation: 25 a second, and a burst of 50. */
const inSeconds = (seconds: number) => 25 * seconds + 50;

/** Returns a deterministic pseudo-random incarnation ID. */
const incarnationOf = (number: number) =>
  createHash("sha256").update(`life ${number}`).digest().toString("latin1", 0, 8);

/** Returns a seeded random number generator. */
function seededRandom(seed: number): (below: number) => number {
  let times = 0;
  return (below) => createHash("sha256").update(`${seed} ${++times}`).digest().readUInt32BE() % below;
}

/**
 * Replays `recorded` old incarnations, each `perSecond` times a second, from time 0. At `startsMs` a real server starts
 * and sends every `everyMs`. Returns how long it waits to be admitted (giving up after `forMs`), and how many replayed
 * packets were admitted.
 */
function replayed(
  trials: UnprovenIncarnations,
  { recorded, startsMs, forMs, perSecond = 50, everyMs = 200 }: {
    recorded: number;
    startsMs: number;
    forMs: number;
    perSecond?: number;
    everyMs?: number;
  },
): { waitedMs: number; admitted: number; most: number; seconds: number } {
  const incarnations = Array.from({ length: recorded }, (_, at) => incarnationOf(at));
  const stepMs = 1_000 / perSecond;
  let admitted = 0;
  let most = 0;
  for (let nowMs = 0; nowMs <= startsMs + forMs; nowMs += stepMs) {
    for (const candidate of incarnations) if (trials.takeTurn(candidate, nowMs)) admitted++;
    // After the replayed packets, so that those take any free slot first.
    const speaks = nowMs >= startsMs && (nowMs - startsMs) % everyMs < stepMs;
    if (speaks && trials.takeTurn(incarnationOf(-1), nowMs)) {
      return { waitedMs: nowMs - startsMs, admitted, most, seconds: nowMs / 1_000 };
    }
    most = Math.max(most, trials.size);
  }
  return { waitedMs: Infinity, admitted, most, seconds: (startsMs + forMs) / 1_000 };
}

for (const recorded of [3, 4, 12, 60, 63]) {
  const boundMs = Math.floor(recorded / PLACES) * TURN_MS;
  Deno.test(`trials: with ${recorded} old incarnations replayed endlessly, a new one has its turn within ${boundMs} ms`, () => {
    for (const startsMs of [0, 2_300, 61_700]) {
      const { waitedMs, admitted, most, seconds } = replayed(new UnprovenIncarnations(), {
        recorded,
        startsMs,
        forMs: 200_000,
      });
      // It sends every 200 ms, and each turn begins with a packet.
      const lateMs = 400 + 20 * Math.ceil(boundMs / TURN_MS);
      assert.ok(waitedMs <= boundMs + lateMs, `${waitedMs} ms after ${startsMs} ms`);
      assert.ok(admitted <= PLACES * inSeconds(seconds), `${admitted} in ${seconds} s`);
      assert.ok(most <= MAX_INCARNATIONS, `${most}`);
    }
  });
}

Deno.test("trials: a lone incarnation keeps its turn, and one that has fallen silent gives up its slot", () => {
  const trials = new UnprovenIncarnations();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 100) assert.ok(trials.takeTurn(incarnationOf(0), nowMs), `${nowMs} ms`);
  for (let at = 1; at < MAX_INCARNATIONS; at++) trials.takeTurn(incarnationOf(at), 60_000);
  assert.equal(trials.size, MAX_INCARNATIONS);
  assert.ok(trials.takeTurn(incarnationOf(100), 75_000), "nobody else has spoken since");
  assert.equal(trials.size, 1);
});

Deno.test("trials: an incarnation that keeps sending is unaffected when another falls silent and is forgotten", () => {
  const trials = new UnprovenIncarnations();
  assert.ok(trials.takeTurn(incarnationOf(1), 0));
  for (let nowMs = 0; nowMs < 60_000; nowMs += 100) assert.ok(trials.takeTurn(incarnationOf(0), nowMs), `${nowMs} ms`);
  assert.equal(trials.size, 1);
  assert.ok(trials.takeTurn(incarnationOf(1), 60_000), "it comes back");
});

Deno.test("trials: turns rotate evenly, even if some send more", () => {
  const trials = new UnprovenIncarnations();
  const turns = new Map<number, number>();
  const incarnations = Array.from({ length: 20 }, (_, at) => incarnationOf(at));
  for (let nowMs = 0; nowMs < 400_000; nowMs += 100) {
    for (const [at, candidate] of incarnations.entries()) {
      // The first ten send ten times as much.
      for (let times = 0; times < (at < 10 ? 10 : 1); times++) {
        if (trials.takeTurn(candidate, nowMs) && times === 0) turns.set(at, (turns.get(at) ?? 0) + 1);
      }
    }
  }
  // Each gets 80 s of turns, at the allowed packet rate.
  for (let at = 10; at < 20; at++) assert.ok(turns.get(at)! > 700, `${at}: ${turns.get(at)} of 800`);
});

Deno.test("trials: excess incarnations use no more memory, get no more packets in, and lock a new one out only by chance", () => {
  let turns = 0;
  for (let seed = 0; seed < 10; seed++) {
    const recorded = 128;
    const forMs = 4 * 160_000;
    const settings = { recorded, startsMs: 30_000, forMs, perSecond: 5, everyMs: 2_000 };
    const { waitedMs, admitted, most, seconds } = replayed(new UnprovenIncarnations(seededRandom(seed)), settings);
    assert.ok(most <= MAX_INCARNATIONS, `${most}`);
    assert.ok(admitted <= PLACES * inSeconds(seconds), `${admitted} in ${seconds} s`);
    if (waitedMs < forMs) turns++;
  }
  // About half of the senders are remembered in each of the four rounds.
  assert.ok(turns >= 8, `${turns} of 10`);
});

Deno.test("trials: a new incarnation in every packet uses no more memory, and gets no more packets in", () => {
  const trials = new UnprovenIncarnations();
  let admitted = 0;
  for (let number = 0; number < 20_000; number++) if (trials.takeTurn(incarnationOf(number), number / 2)) admitted++;
  assert.equal(trials.size, MAX_INCARNATIONS);
  assert.ok(admitted <= PLACES * inSeconds(10), `${admitted}`);
});

Deno.test("trials: the packet filter verifies a restarted server while 12 of its earlier incarnations are replayed", () => {
  const ring = new KeyRing([new TextEncoder().encode("k".repeat(64))]);
  const made = (me: string, peer: string) => new PacketFilter("c", me, [peer], ring);
  const body = new Uint8Array([1]);
  const at = made("server1", "server2");
  const earlier = Array.from({ length: 12 }, () => made("server2", "server1").wrap("server1", body));
  const next = made("server2", "server1");
  for (let nowMs = 0; nowMs <= 15_500; nowMs += 20) {
    for (const packet of earlier) at.check(packet, 0, nowMs);
    const guest = at.check(next.wrap("server1", body), 0, nowMs);
    if (typeof guest === "string") continue;
    at.prove(guest);
    const later = at.check(next.wrap("server1", body), 0, nowMs);
    return assert.equal(typeof later === "object" && later.proven, true);
  }
  assert.fail("it has not come to its turn");
});
