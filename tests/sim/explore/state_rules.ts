/**
 * How each field of an engine's state enters the explorer's fingerprint (`fingerprint.ts`). A field that is not named
 * here is hashed as it is. So a new field can only make equivalent states look different, which only costs time.
 */
import { MAX_RELAXATIONS, maxStopDelayMs } from "../../../core/cluster/stopping/last_resort.ts";
import { SMALL_TIMING } from "./clusters.ts";

const { intervalMs, leaseMs, detectionMs } = SMALL_TIMING;

/**
 * Fields that affect no decision here: constant names, request counters, messages, and one group's waits for others.
 */
const IGNORED: ReadonlySet<string> = new Set([
  "claims.before",
  "copies.held",
  "copies.resumed",
  "copies.untold",
  "disk.endedMs",
  "disk.number",
  "disk.tookMs",
  "disk.toldSlow",
  "durable.by",
  "fencing.request",
  "fencing.requests",
  "groups.cause",
  "groups.coolWhy",
  "groups.group",
  "groups.name",
  "groups.lostServer",
  "groups.startTookMs",
  "groups.stopTookMs",
  "groups.askedAgain",
  "heartbeats.sequence",
  "lateness.lateByMs",
  "local.me",
  "local.nowMs",
  "local.remembers",
  "local.seed",
  "local.sentMs",
  "peers.anewMs",
  "peers.by",
  "peers.coolWhy",
  "peers.doubted",
  "peers.former",
  "peers.from",
  "peers.name",
  "peers.sequence",
  "peers.silent",
  "peers.voterSet",
  "resume.steppedMs",
  "tieBreaker.sentMs",
  "voter.sinceMs",
  "voterSet.warned",
  "witness.reached",
  "witness.request",
  "witness.requests",
  "witness.write",
  "witness.writer",
  "witness.writes",
]);

/** With one group none waits for another. */
export const BRANCHES_IGNORED: ReadonlySet<string> = new Set(["dependencies", "starts"]);

/** Fields with text for people, wherever they occur. */
const REASONS: ReadonlySet<string> = new Set(["message", "reason", "said", "waitsFor", "why"]);

/**
 * The age in milliseconds beyond which a timestamp no longer matters. For all other fields it is two detection times.
 */
const OVER_AFTER_MS: Readonly<Record<string, number>> = {
  "copies.carriedMs": 0,
  "decisions.chosenMs": intervalMs,
  "fencing.attemptOrderedMs": 0,
  "fencing.nextMs": 0,
  "fencing.stoppedMs": detectionMs,
  "fencing.wantedMs": leaseMs + intervalMs,
  "freeze.againMs": 0,
  "groups.agreeingMs": leaseMs,
  "groups.askedMs": leaseMs,
  "groups.bornMs": detectionMs,
  "groups.confirmedMs": leaseMs,
  "groups.coolUntilMs": 0,
  "groups.deadlineMs": 0,
  "groups.endedMs": 0,
  "groups.nextClaimMs": 0,
  "groups.promisingMs": leaseMs,
  "groups.relaxedMs": maxStopDelayMs({ stopTimeMs: 0 }),
  "groups.sinceMs": 0,
  "heartbeats.nextMs": 0,
  "lateness.latestMs": detectionMs,
  "lateness.promptMs": detectionMs,
  "lateness.sinceMs": 2 * intervalMs,
  "local.startedMs": detectionMs,
  "detectionPromise.bindsUntilMs": 0,
  "peers.advancedMs": leaseMs,
  "peers.heardMs": detectionMs,
  "peers.latestMs": detectionMs,
  "peers.sentMs": leaseMs,
  "peers.sinceMs": detectionMs,
  "peers.takenMs": leaseMs,
  "resume.untilMs": 0,
  "starts.dueMs": 0,
  "starts.lateMs": 0,
  "starts.latestMs": 0,
  "tieBreaker.confirmedMs": leaseMs,
  "tieBreaker.reachedMs": leaseMs,
  "tieBreaker.sinceMs": detectionMs,
  "tieBreaker.steadyMs": 0,
  "witness.answeredMs": leaseMs,
  "witness.askedMs": leaseMs,
  "witness.dueMs": 0,
  "witness.sentMs": leaseMs,
  "witness.sinceMs": detectionMs,
};

/** Durations, which are hashed as they are. */
const DURATIONS: ReadonlySet<string> = new Set([
  "detectionMs",
  "budgetMs",
  "lateByMs",
  "leftMs",
  "tookMs",
  "theirDetectionMs",
  // The times of a group, which its lease keeps.
  "intervalMs",
  "leaseMs",
  "pauseMs",
  "stopMs",
  "stopTimeMs",
  // The waiting times that are requested and promised for the group.
  "needsMs",
  "waitsMs",
  "wantedWaitMs",
]);

/** Messages of which only the presence matters. */
const PRESENCE_ONLY: ReadonlySet<string> = new Set(["crowded", "slow", "unwell"]);

/** Counters of which only the differences matter. */
const EPOCHS: ReadonlySet<string> = new Set(["epoch", "claim", "under", "lastEpochs"]);
const VERSIONS: ReadonlySet<string> = new Set(["seen", "served"]);

/** How a field is hashed. */
export interface Rule {
  kind: "ignored" | "said" | "few" | "time" | "epoch" | "version" | "generation" | "pins" | "copies" | "plain";
  name: number;
  overMs: number;
  /** Counts above this are all equivalent. */
  few: number;
}

/** A part of the state, with the rules for its fields. */
export interface Branch {
  name: string;
  rules: Map<string, Rule>;
}

/**
 * Beyond these counts, one more attempt makes no difference (`last_resort.ts`, and the longest delay of `fencing.ts`).
 */
const FEW: Readonly<Record<string, number>> = { tries: 3, relaxations: MAX_RELAXATIONS, failures: 5 };
const WORDS = new Map<string, number>();
/** Returns a number for a word, the same in every process. */
export function word(text: string): number {
  let hash = WORDS.get(text);
  if (hash !== undefined) return hash;
  hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  WORDS.set(text, hash);
  return hash;
}

const BRANCHES = new Map<string, Branch>();
/** Returns the part of the state with that name. */
export function branchOf(name: string): Branch {
  let branch = BRANCHES.get(name);
  if (!branch) BRANCHES.set(name, branch = { name, rules: new Map() });
  return branch;
}

/** Returns how a field is hashed. */
export function ruleOf(branch: Branch, field: string): Rule {
  let rule = branch.rules.get(field);
  if (!rule) branch.rules.set(field, rule = newRule(branch, field));
  return rule;
}

function newRule(branch: Branch, field: string): Rule {
  const path = `${branch.name}.${field}`;
  const kind = PRESENCE_ONLY.has(field) || path === "leave.reason"
    ? "said"
    : IGNORED.has(path) || REASONS.has(field)
    ? "ignored"
    : field.endsWith("Ms") && !DURATIONS.has(field)
    ? "time"
    : field === "tries" || field === "relaxations" || path === "fencing.failures" || path === "monitors.failures"
    ? "few"
    : EPOCHS.has(field)
    ? "epoch"
    : field === "current"
    ? "copies"
    : field === "pins"
    ? "pins"
    : field === "generation"
    ? "generation"
    : VERSIONS.has(field) || (field === "version" && branch.name !== "witness")
    ? "version"
    : "plain";
  return { kind, name: word(field), overMs: OVER_AFTER_MS[path] ?? 2 * detectionMs, few: FEW[field] ?? 0 };
}
