/**
 * Generates the random faults of a long run of the network lab from its seed, in advance: the same seed and number give
 * the same fault on any network. A fault names its target by the role that the server has at that time.
 *
 * @module
 */
import { TOLERATED_STALL_MS } from "../bounds.ts";
import { randomOf } from "../../../kit/random.ts";

/** The target: the active server at the start of the fault, or the other server. */
export type Role = "carrier" | "standby";

/** Which direction of a link is cut, seen from the target. */
export type CutDirection = "both" | "out" | "in";

/** The fault, and its target. */
export type FaultSpec =
  /** kill -9 of the agent; it is started again afterwards. */
  | { kind: "kill"; part: Role }
  /** SIGSTOP of the agent, and of nothing else. */
  | { kind: "pause"; part: Role }
  /** SIGSTOP of every process of the server, for no longer than the timing tolerates. */
  | { kind: "stall"; part: Role }
  /** The link between the two servers. */
  | { kind: "link"; part: Role; way: CutDirection }
  /** The link between a server and the witness. */
  | { kind: "witness link"; part: Role; way: CutDirection }
  /** kill -9 of etcd; it is started again afterwards. */
  | { kind: "witness stop" }
  /** SIGSTOP of etcd. */
  | { kind: "witness pause" };

/** A fault with its start and its duration, in milliseconds. Restarting what was killed takes additional time. */
export type TimedFault = FaultSpec & { fromMs: number; lastsMs: number };

/** A random fault with its repair, between two healthy states of the cluster. */
export interface RandomFault {
  number: number;
  /** The quiet time before it, so that faults don't always hit at the same point of the heartbeat cycle. */
  calmMs: number;
  /** One, or two of which the second begins while the first one lasts. */
  strikes: readonly [TimedFault] | readonly [TimedFault, TimedFault];
}

/**
 * The range of each fault's duration: short ones are as likely as long ones. Beyond the failover time, the duration
 * makes little difference.
 */
const LASTS_MS: Readonly<Record<FaultSpec["kind"], readonly [fromMs: number, toMs: number]>> = {
  kill: [50, 8_000],
  pause: [100, 30_000],
  stall: [20, TOLERATED_STALL_MS * 0.9],
  link: [100, 8_000],
  "witness link": [100, 8_000],
  "witness stop": [50, 6_000],
  "witness pause": [100, 6_000],
};

/** The relative frequency of each kind. */
const SHARES: Readonly<Record<FaultSpec["kind"], number>> = {
  kill: 4,
  pause: 4,
  stall: 2,
  link: 4,
  "witness link": 2,
  "witness stop": 1,
  "witness pause": 1,
};

/** The fraction of cases with two faults at once. */
const DOUBLE_SHARE = 0.35;
const ACTIVE_SERVER_SHARE = 0.65;
const QUIET_MS: readonly [number, number] = [100, 900];
/** The second of two begins no later than this after the first. In milliseconds. */
const MAX_APART_MS = 4_000;

/** Fault number `number` (from 0) of a seed. */
export function draw(seed: number, number: number): RandomFault {
  // Each fault has its own random stream, so that a run can be split up and shortened.
  const random = randomOf(Math.imul(seed ^ 0x9e3779b9, 0x85ebca6b) + Math.imul(number + 1, 0xc2b2ae35));
  const calmMs = between(random, QUIET_MS);
  const first: TimedFault = { ...blow(random), fromMs: 0, lastsMs: 0 };
  first.lastsMs = lasts(random, first.kind);
  if (random() >= DOUBLE_SHARE) return { number, calmMs, strikes: [first] };
  let other = blow(random);
  while (collide(first, other)) other = blow(random);
  const fromMs = Math.round(random() * Math.min(first.lastsMs, MAX_APART_MS));
  return { number, calmMs, strikes: [first, { ...other, fromMs, lastsMs: lasts(random, other.kind) }] };
}

/** The name of a fault in the table. */
export function nameOf(blow: FaultSpec): string {
  switch (blow.kind) {
    case "kill":
      return `kill -9 of the agent, ${blow.part}`;
    case "pause":
      return `agent paused, ${blow.part}`;
    case "stall":
      return `all processes paused, ${blow.part}`;
    case "link":
      return blow.way === "both" ? "link cut" : `link cut one way, ${from(blow)} -> ${to(blow)}`;
    case "witness link":
      return `${blow.part} cut from the witness${blow.way === "both" ? "" : ", one way"}`;
    case "witness stop":
      return "witness killed";
    case "witness pause":
      return "witness paused";
  }
}

/** The sender of the direction that is cut. */
export function from({ part, way }: { part: Role; way: CutDirection }): Role {
  return way === "in" ? otherRole(part) : part;
}

/** Its receiver. */
export function to(cut: { part: Role; way: CutDirection }): Role {
  return otherRole(from(cut));
}

function otherRole(part: Role): Role {
  return part === "carrier" ? "standby" : "carrier";
}

function blow(random: () => number): FaultSpec {
  const kinds = Object.keys(SHARES) as FaultSpec["kind"][];
  let left = random() * kinds.reduce((sum, kind) => sum + SHARES[kind], 0);
  const kind = kinds.find((kind) => (left -= SHARES[kind]) < 0) ?? "kill";
  const part = random() < ACTIVE_SERVER_SHARE ? "carrier" : "standby";
  const chance = random();
  const way = chance < 0.5 ? "both" : chance < 0.75 ? "out" : "in";
  if (kind === "witness stop" || kind === "witness pause") return { kind };
  return kind === "link" || kind === "witness link" ? { kind, part, way } : { kind, part };
}

/**
 * Returns whether two faults conflict: those on the same processes would end each other, and cutting a link twice is
 * one cut.
 */
function collide(one: FaultSpec, other: FaultSpec): boolean {
  return target(one) === target(other);
}

function target(blow: FaultSpec): string {
  if (blow.kind === "kill" || blow.kind === "pause" || blow.kind === "stall") return `processes of the ${blow.part}`;
  if (blow.kind === "link") return "link";
  return blow.kind === "witness link" ? `witness link of the ${blow.part}` : "witness";
}

function lasts(random: () => number, kind: FaultSpec["kind"]): number {
  const [fromMs, toMs] = LASTS_MS[kind];
  return Math.round(fromMs * (toMs / fromMs) ** random());
}

function between(random: () => number, [fromMs, toMs]: readonly [number, number]): number {
  return Math.round(fromMs + (toMs - fromMs) * random());
}
