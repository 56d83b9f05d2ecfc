/**
 * The text of a state file: a state, its owner and number, and a checksum.
 *
 * ## Versions
 *
 * The state has what this server has promised: votes, and the groups that are frozen. A version of Baton that does not
 * know a part of it would forget that part with its first write, and could give a frozen group away. So it must not
 * begin. `format` is the cluster version of the state (`core/cluster/protocol/cluster_version.ts`), so the layout stays
 * that of an earlier release until the cluster rises. A field that this version does not know is refused in any format.
 *
 * A file of the preview is read in translation (`core/compat/preview_layouts.ts`), and never written.
 *
 * A file of another version throws a {@linkcode StateError}, and nobody may change or move it.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { type DurableState, FIRST_VERSION, NEWEST_VERSION, versionOf } from "../../cluster/votes/durable.ts";
import { previewState } from "../../compat/preview_layouts.ts";
import type { MachineFacts } from "../../os/os.ts";
import { count, durableSchema, factsSchema, firstProblem, isOfNumbers, withoutBadWishes } from "../schemas.ts";
import { StateError } from "./state_folder.ts";

/** The server whose memory it is. Another server's memory is not used. */
export interface Owner {
  cluster: string;
  server: string;
}

interface Envelope extends Owner {
  format: number;
  /** The version of Baton that has written the file, for people. Left out: it is unknown. */
  baton?: string;
  /** The machine on which the state was written. */
  machine: MachineFacts;
  /** The number of the state; it grows by one with each. */
  number: number;
  sha256: string;
  state: DurableState;
}

/** An intact state. */
export interface Found {
  /** 0 for a file of the preview, which has no number. */
  number: number;
  /** True if the preview has written it. */
  preview: boolean;
  state: DurableState;
  /** The machine on which it was written. */
  machine: MachineFacts;
  /** Groups, servers and monitors about which an operator's wish was impossible, and is left out. */
  forgotten: readonly string[];
  text: string;
}

/** A file that holds no state, with the reason, and whether an interrupted write explains it. */
export interface Unusable {
  problem: string;
  interrupted: boolean;
}

/** Returns the text of a file with `state`. */
export function textOf(
  memory: DurableState,
  number: number,
  { owner, machine, version }: { owner: Owner; machine: MachineFacts; version: string | undefined },
): string {
  const state = storedOf(memory);
  return JSON.stringify(
    {
      format: versionOf(state),
      ...(version === undefined ? {} : { baton: version }),
      ...owner,
      machine,
      number,
      sha256: digest(number, state),
      state,
    } satisfies Envelope,
  );
}

/**
 * Reads the text of the file at `path`. Throws a {@linkcode StateError} if another server, or another version of Baton,
 * has written it.
 */
export function stateIn(text: string, path: string, owner: Owner): Found | Unusable {
  let envelope: Partial<Envelope> | null;
  try {
    envelope = JSON.parse(text);
  } catch {
    return { problem: `${path} is corrupt (${text.length} characters of invalid JSON)`, interrupted: true };
  }
  const format: unknown = envelope?.format;
  const isKnown = Number.isInteger(format) && Number(format) >= FIRST_VERSION && Number(format) <= NEWEST_VERSION;
  if (typeof format === "number" && !isKnown) {
    throw otherVersion(
      path,
      envelope,
      `the file has format version ${format}, but this Baton release reads only versions up to ${NEWEST_VERSION}`,
    );
  }
  const preview = previewState(envelope);
  if (!envelope || !isKnown || !envelope.state || !(preview || count.safeParse(envelope.number).success)) {
    return { problem: `${path} is not a valid state file`, interrupted: false };
  }
  const { number = 0, cluster, server } = envelope;
  if (cluster !== owner.cluster || server !== owner.server) {
    throw new StateError(
      `${path} belongs to server ${server} of cluster ${cluster}, not to ${owner.server} of ${owner.cluster}`,
      cluster === owner.cluster
        ? `if this machine is ${server}, correct its host name, or pass --server ${server}; if the directory is a ` +
          "copy from that server, empty it"
        : "set `state` to another directory, or remove the file if that server is permanently gone",
    );
  }
  if (!(preview?.intact ?? envelope.sha256 === digest(number, envelope.state))) {
    return { problem: `${path} is corrupt (its checksum does not match)`, interrupted: true };
  }
  // From here on it is what some version of Baton wanted to write.
  const { state: sound, names: forgotten } = withoutBadWishes((preview ?? envelope).state);
  const state = durableSchema.safeParse(sound);
  if (!state.success && isOfNumbers(state.error)) {
    return { problem: `${path} contains an invalid number (${firstProblem(state.error)})`, interrupted: false };
  }
  if (!state.success) {
    throw otherVersion(path, envelope, `this version can't read its content (${firstProblem(state.error)})`);
  }
  const unknown = droppedFrom(sound, state.data);
  if (unknown !== undefined) throw otherVersion(path, envelope, `this version does not know the field \`${unknown}\``);
  const machine = factsOf((preview ?? envelope).machine);
  return { number, preview: preview !== undefined, state: state.data, forgotten, machine, text };
}

/** Leaves out what would keep an earlier release from reading the state. Heartbeats bring it back after a restart. */
function storedOf(state: DurableState): DurableState {
  if (!state.standing?.suspend) return state;
  const requests = Object.entries(state.standing.suspend).map((
    [monitor, { via: _, ...request }],
  ) => [monitor, request]);
  return { ...state, standing: { ...state.standing, suspend: Object.fromEntries(requests) } };
}

function otherVersion(path: string, envelope: Partial<Envelope> | null, why: string): StateError {
  const { baton } = envelope ?? {};
  const writer = typeof baton === "string" ? `Baton ${baton}` : "another version of Baton";
  return new StateError(
    `${path} was written by ${writer}: ${why}. Nothing was changed`,
    "use the version that wrote the file; `baton explain 308` describes how to start without the saved state",
  );
}

/** Returns the first field of `before` that has a content and is missing in `after`, with the keys that lead to it. */
function droppedFrom(before: unknown, after: unknown): string | undefined {
  if (typeof before !== "object" || before === null) return undefined;
  for (const [key, value] of Object.entries(before)) {
    const kept = (after as Record<string, unknown>)[key];
    if (kept === undefined) {
      if (!isEmpty(value)) return key;
      continue;
    }
    const below = droppedFrom(value, kept);
    if (below !== undefined) return `${key}.${below}`;
  }
  return undefined;
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && (value === null || Object.keys(value).length === 0);
}

function factsOf(read: unknown): MachineFacts {
  const parsed = factsSchema.safeParse(read);
  return parsed.success ? parsed.data : {};
}

function digest(number: number, state: DurableState): string {
  return createHash("sha256").update(JSON.stringify([number, state])).digest("hex");
}
