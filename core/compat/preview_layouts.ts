/**
 * Translates the stored state and the witness record of the preview, the release before 0.1.0, into the layouts of
 * 0.1.0. Both releases mark their state `format: 1`, and a witness record has no format number, so they are
 * distinguished by shape. The caller validates the result like any other external input: a field that is not named here
 * is kept, and is rejected there.
 *
 * ## Why the translation is safe
 *
 * In the data that binds a server, such as its votes, only names change. No value is dropped, rounded or guessed.
 *
 * **The state.** A vote record has the same five fields in both releases, and a voter uses them in the same way: the
 * holder keeps the group until it releases it, or has been silent for the detection time. The times that the server has
 * promised to wait, and the serial numbers of the votes that it transferred or received, are preserved. So to the other
 * servers an upgrade looks like a restart. State that later releases added (records of frozen groups and of current
 * replicas, drains) is empty, which is correct: the preview could promise none of it. The preview's second state file
 * holds the state *before* the latest, so it may lack a vote and is never used as the server's state
 * (`core/agent/state/state_file.ts`).
 *
 * **The witness record.** An agent P of the preview may hold it while a later agent N reads it.
 *
 * 1. P runs a group on the witness's vote only for one lease time after it *sent* a write that the store accepted.
 *    `servesMs` is the longest time from then until all of P's resources are down, by the formula that now gives
 *    `detectionMs`.
 * 2. N replaces a record that is not released only if its version has been unchanged for that time, or for N's own
 *    detection time if that is longer. The version is the store's, and no translation touches it. So the proof in
 *    `core/cluster/votes/witness.ts` holds between P and N.
 * 3. N writes only the current layout, and only where it would have replaced the same record in the current layout. P
 *    rejects a record with a field that it does not know. From then on the witness neither renews P's lease nor gives
 *    it the group, and a late write by P names a version that no longer exists. So P never overwrites a record that it
 *    can't read.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Requester } from "../cluster/reasons/why.ts";

type Fields = Record<string, unknown>;

/** The name in the preview -> the name since 0.1.0. */
type Names = Readonly<Record<string, string>>;

const STATE_NAMES: Names = {
  registers: "voteRecords",
  handover: "voteTransfer",
  patienceMs: "detectionMs",
  theirPatienceMs: "theirDetectionMs",
};

const RECORD_NAMES: Names = { servesMs: "detectionMs" };

/**
 * The preview stored the author of every intent (a request to run or stop a group) as free text. Free text now means an
 * operator, and a group that an operator has stopped is not an outage. So the automatic authors must be recognized.
 */
const AUTHORS: readonly (readonly [RegExp, (...parts: string[]) => Requester])[] = [
  [/^the failback policy$/, () => ({ kind: "failback" })],
  [/^the recovery of (.+) on (\S+)$/, (monitor, server) => ({ kind: "recovery", monitor, server })],
  [/^the final action on (\S+)$/, (server) => ({ kind: "final-action", server })],
  [/^the failed start of (\S+) on (\S+)$/, (resource, server) => ({ kind: "start-failed", resource, server })],
  [
    /^the wait for (\S+), which was not online within (\d+(?:\.\d)?) s,$/,
    (group, seconds) => ({ kind: "start-wait", group, withinMs: Math.round(Number(seconds) * 1_000) }),
  ],
  [
    /^the discovery of two carriers \((\S+) under epoch (\d+) and (\S+) under epoch (\d+)\)$/,
    (one, first, other, second) => ({
      kind: "dual-active",
      carriers: [{ server: one, epoch: Number(first) }, { server: other, epoch: Number(second) }],
    }),
  ],
];

/** The marker in the command line of the preview's dead man's switch, a process that may outlive its agent. */
export const PREVIEW_SWITCH_NAME = "baton-guard";

/** The content of a state file of the preview, with the current field names. */
export interface PreviewState {
  state: unknown;
  /** The facts about the machine on which it was written. The preview knew only the EC2 instance. */
  machine: { instance?: string };
  /** True if the checksum is right. */
  intact: boolean;
}

/** Translates the parsed content of a state file. Returns undefined if the preview has not written it. */
export function previewState(envelope: unknown): PreviewState | undefined {
  if (!isFields(envelope) || envelope.format !== 1 || "number" in envelope) return undefined;
  const { state, machine, sha256 } = envelope;
  if (!hasOnlyOld(state, STATE_NAMES)) return undefined;
  return {
    state: { ...renamed(state, STATE_NAMES), intents: currentIntents(state.intents) },
    machine: typeof machine === "string" ? { instance: machine } : {},
    intact: sha256 === createHash("sha256").update(JSON.stringify(state)).digest("hex"),
  };
}

/** Translates a parsed witness record of the preview. Returns any other value as it is. */
export function currentWitnessRecord(record: unknown): unknown {
  return hasOnlyOld(record, RECORD_NAMES) ? renamed(record, RECORD_NAMES) : record;
}

function currentIntents(intents: unknown): unknown {
  if (!isFields(intents)) return intents;
  return Object.fromEntries(
    Object.entries(intents).map(([group, intent]) => [
      group,
      isFields(intent) && typeof intent.by === "string" ? { ...intent, by: authorOf(intent.by) } : intent,
    ]),
  );
}

function authorOf(text: string): Requester {
  for (const [pattern, author] of AUTHORS) {
    const match = pattern.exec(text);
    if (match) return author(...match.slice(1));
  }
  return text;
}

/** No release has written both names of a field. If both are present, it is unclear which one applies. */
function hasOnlyOld(value: unknown, names: Names): value is Fields {
  return isFields(value) && Object.entries(names).every(([old, current]) => old in value && !(current in value));
}

function renamed(fields: Fields, names: Names): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [Object.hasOwn(names, name) ? names[name] : name, value]),
  );
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}
