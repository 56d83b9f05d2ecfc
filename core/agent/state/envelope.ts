/**
 * The format of a state file: the agent's persistent state, its owner, a sequence number and a checksum.
 *
 * ## Versions
 *
 * The state holds what this server has promised: its votes, and which groups are frozen. A version of Baton that does
 * not know some part of it would drop that part with its first write, and could then vote to give a frozen group to
 * another server. So such a version must not start. `format` is the cluster version of the state
 * (`core/cluster/protocol/cluster_version.ts`), so the layout stays that of an earlier release until the cluster
 * version is raised. An unknown field is rejected in any format.
 *
 * A file from Baton's preview release is converted when it is read (`core/compat/preview_layouts.ts`). That layout is
 * never written.
 *
 * A file from another version causes a {@linkcode StateError}, and must be neither changed nor moved.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { type DurableState, FIRST_VERSION, NEWEST_VERSION, versionOf } from "../../cluster/votes/durable.ts";
import { previewState } from "../../compat/preview_layouts.ts";
import type { MachineFacts } from "../../os/os.ts";
import {
  count,
  durableSchema,
  factsSchema,
  firstProblem,
  hasOnlyNumberErrors,
  withoutInvalidRequests,
} from "../schemas.ts";
import { StateError } from "./state_directory.ts";

/** The server to which a state belongs. Another server's state is never used. */
export interface Owner {
  cluster: string;
  server: string;
}

interface Envelope extends Owner {
  format: number;
  /** The version of Baton that wrote the file, for messages; absent if unknown. */
  baton?: string;
  /** The machine on which the state was written. */
  machine: MachineFacts;
  /** The sequence number, which increases by one with each write. */
  number: number;
  sha256: string;
  state: DurableState;
}

/** An intact state. */
export interface LoadedState {
  /** The sequence number; 0 for a file from the preview release, which has none. */
  number: number;
  /** True if the preview release wrote it. */
  preview: boolean;
  state: DurableState;
  /** The machine on which it was written. */
  machine: MachineFacts;
  /** The groups, servers and monitors for which an invalid operator request was dropped. */
  droppedRequests: readonly string[];
  text: string;
}

/** A file that holds no state, with the reason, and whether an interrupted write explains it. */
export interface UnusableFile {
  problem: string;
  interrupted: boolean;
}

/** Returns the text of a file with `state`. */
export function serializeState(
  durable: DurableState,
  number: number,
  { owner, machine, version }: { owner: Owner; machine: MachineFacts; version: string | undefined },
): string {
  const state = storedOf(durable);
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
export function parseStateFile(text: string, path: string, owner: Owner): LoadedState | UnusableFile {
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
  // The checksum matches, so some version of Baton wrote exactly this.
  const { state: valid, names: droppedRequests } = withoutInvalidRequests((preview ?? envelope).state);
  const state = durableSchema.safeParse(valid);
  if (!state.success && hasOnlyNumberErrors(state.error)) {
    return { problem: `${path} contains an invalid number (${firstProblem(state.error)})`, interrupted: false };
  }
  if (!state.success) {
    throw otherVersion(path, envelope, `this version can't read its content (${firstProblem(state.error)})`);
  }
  const unknown = droppedFrom(valid, state.data);
  if (unknown !== undefined) throw otherVersion(path, envelope, `this version does not know the field \`${unknown}\``);
  const machine = factsOf((preview ?? envelope).machine);
  return { number, preview: preview !== undefined, state: state.data, droppedRequests, machine, text };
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
