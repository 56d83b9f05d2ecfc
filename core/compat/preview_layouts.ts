/**
 * Translates the state and the witness record of the preview into the layouts of 0.1.0. Both releases call their state
 * `format: 1`, and a witness record has no number, so the shape tells them apart. The caller checks the result as it
 * checks anything else from outside: a field that is not named here stays, and is refused there.
 *
 * ## Why a translated promise is as safe as the original
 *
 * In a promise only names change. No value is dropped, rounded or guessed.
 *
 * **The state.** A vote record has the same five fields in both releases, and a voter decides by them in the same way:
 * the holder keeps the group until it says that it is through, or has been silent for the detection time. The times
 * that the server has promised to wait, and the serial numbers of the votes that it gave or holds, are carried over.
 * So to the others an upgrade is a restart. What came later (pins, data records, drains) is empty, which is true: the
 * preview could promise none of it. Its second file is the state *before* the latest, so it may lack a vote and never
 * counts as a memory (`core/agent/state/state_file.ts`).
 *
 * **The witness record.** An agent P of the preview may hold it while a later agent N reads it.
 *
 * 1. P serves by the witness only for a lease after it *sent* a write that the store took. `servesMs` is the longest
 *    time from then until everything of P is down, by the formula that gives `detectionMs` today.
 * 2. N replaces a record that is not released only if the same version has stood for that time, or for its own
 *    detection time if that is longer. The version is the store's, and no translation touches it. So the proof in
 *    `core/cluster/votes/witness.ts` holds between P and N.
 * 3. N writes only today's layout, and only where it would have replaced the same record in today's layout. P refuses
 *    a record with a field that it does not know. From then on the witness neither confirms P nor gives it the group,
 *    and a late write of P names a version that is gone. So P overwrites no promise that it can't read.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Asker } from "../cluster/reasons/why.ts";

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
 * The preview named every author of a wish in words. Today words mean an operator, and a group that an operator has
 * stopped is no outage.
 */
const AUTHORS: readonly (readonly [RegExp, (...parts: string[]) => Asker])[] = [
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

/** The word in the command line of a dead man's switch of the preview, which may outlive its agent. */
export const PREVIEW_SWITCH_NAME = "baton-guard";

/** The content of a state file of the preview, in today's words. */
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

function authorOf(words: string): Asker {
  for (const [pattern, author] of AUTHORS) {
    const match = pattern.exec(words);
    if (match) return author(...match.slice(1));
  }
  return words;
}

/** No release has written both names of a field, and nobody could say which one counts. */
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
