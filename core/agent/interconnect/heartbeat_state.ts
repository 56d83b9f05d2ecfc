/**
 * Encodes and decodes the *state* part of a heartbeat: everything but the header with its timestamps and
 * acknowledgements. The state stays the same while nothing happens. On the wire it is lines of JSON, one for the server
 * and one for each group. So a receiver parses nothing if it knows the state's digest, and otherwise only the lines
 * that have changed.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { deflateSync, inflateSync } from "node:zlib";
import { without } from "../../base/defined.ts";
import type { Heartbeat, HeartbeatGroup, HeartbeatHeader } from "../../cluster/protocol/message.ts";
import { condition, firstProblem, groupLineSchema, name, serverStateSchema, truncateReason } from "../schemas.ts";

/**
 * The maximum size of the state as JSON, for sending and receiving. A larger state is not deflated, so it fits no
 * packet.
 */
export const MAX_STATE_BYTES = 256 * 1024;

/** A state up to this size fits into one frame of 1,500 bytes together with all headers. A larger state is deflated. */
export const FRAME_BYTES = 1_000;

/** The first byte of deflated data in the zlib format; JSON never begins with it. */
const DEFLATED = 0x78;

/**
 * The fields of a group's state that hold reasons for display. They may contain times, and then change with every
 * heartbeat.
 */
const REASONS = ["why", "crowded", "unwell", "slow"] as const;

/** A heartbeat without its header. */
export type HeartbeatState = Omit<Heartbeat, keyof HeartbeatHeader>;

/** A state that is ready to be sent. */
export interface EncodedState {
  text: string;
  digest: string;
  bytes: Uint8Array;
}

/** Encodes the state of a heartbeat. Returns `before` itself if the state is unchanged. */
export function encodeState(heartbeat: Heartbeat, before?: EncodedState): EncodedState {
  const { from: _f, incarnation: _i, sequence: _n, sentMs: _t, acks: _a, signs: _s, groups, ...server } = heartbeat;
  const lines = [JSON.stringify(server)];
  for (const [group, state] of Object.entries(groups)) lines.push(JSON.stringify([group, shortened(state)]));
  const text = lines.join("\n");
  if (text === before?.text) return before;
  const plain = Buffer.from(text);
  const digest = createHash("sha256").update(plain).digest("base64url").slice(0, 22);
  const isDeflated = plain.length > FRAME_BYTES && plain.length <= MAX_STATE_BYTES;
  return { text, digest, bytes: isDeflated ? deflateSync(plain) : plain };
}

/**
 * Truncates the reasons, which are only for display and may contain a plugin's output. An oversized one would make the
 * heartbeat fit no packet, and the other servers would consider a healthy server dead.
 */
function shortened(state: HeartbeatGroup): HeartbeatGroup {
  let short = state;
  for (const key of REASONS) {
    const reason = state[key];
    if (reason !== undefined) short = { ...short, [key]: truncateReason(reason) };
  }
  return short;
}

interface DecodedState {
  digest: string;
  state: HeartbeatState;
  /** The groups by their lines. */
  lines: Map<string, [string, HeartbeatGroup]>;
}

/**
 * Decodes the state of one server. An unchanged state is the same object as before, and so is that of an unchanged
 * group.
 */
export class StateReader {
  #kept: DecodedState | undefined;
  #latest: DecodedState | undefined;

  /** Returns the state; an error message if it is invalid; undefined if only an unknown digest was sent. */
  read(digest: string, bytes: Uint8Array): HeartbeatState | string | undefined {
    const read = this.#kept?.digest === digest ? this.#kept : bytes.length > 0 ? this.#parse(digest, bytes) : undefined;
    if (typeof read !== "object") return read;
    return (this.#latest = read).state;
  }

  /**
   * Caches the state that was read last. This is a separate call, because a replayed or reordered packet must not
   * replace the state that the sender assumes to be cached.
   */
  keep(): void {
    this.#kept = this.#latest;
  }

  #parse(digest: string, bytes: Uint8Array): DecodedState | string {
    // The output is bounded, because a few deflated bytes can inflate to gigabytes.
    const plain = bytes[0] === DEFLATED ? inflateSync(bytes, { maxOutputLength: MAX_STATE_BYTES }) : Buffer.from(bytes);
    const [first = "", ...others] = plain.toString().split("\n");
    const server = serverStateSchema.safeParse(JSON.parse(first));
    if (!server.success) return firstProblem(server.error);
    const lines: DecodedState["lines"] = new Map();
    const facts = new Map<string, HeartbeatGroup>();
    for (const line of others) {
      const group = this.#kept?.lines.get(line) ?? readGroup(line, facts);
      if (typeof group === "string") return `group ${lines.size + 1}: ${group}`;
      lines.set(line, group);
    }
    return { digest, state: { ...server.data, groups: Object.fromEntries(lines.values()) }, lines };
  }
}

/**
 * Parses the line of one group, or returns an error message. Many groups differ only in their names and reasons, so the
 * other fields are validated once, and cached in `known`.
 */
function readGroup(line: string, known: Map<string, HeartbeatGroup>): [string, HeartbeatGroup] | string {
  const value = JSON.parse(line);
  const { why: _w, crowded: _c, unwell: _u, slow: _s, ...rest } = value?.[1] ?? {};
  const text = JSON.stringify(rest), facts = known.get(text);
  const alike = facts && Array.isArray(value) && value.length === 2 && name.safeParse(value[0]).success &&
    withReasons(facts, value[1]);
  if (alike) return [value[0], alike];
  const parsed = groupLineSchema.safeParse(value);
  if (!parsed.success) return firstProblem(parsed.error).replace(/(?<=^|")1\./g, "");
  known.set(text, without(parsed.data[1], REASONS));
  return parsed.data;
}

/** Returns `facts` with the reasons from `raw` added; undefined if one of them is invalid. */
function withReasons(facts: HeartbeatGroup, raw: Record<string, unknown>): HeartbeatGroup | undefined {
  const state = { ...facts };
  for (const key of REASONS) {
    if (raw[key] === undefined) continue;
    const reason = condition.safeParse(raw[key]);
    if (!reason.success) return undefined;
    state[key] = reason.data;
  }
  return state;
}

/** The acknowledgement of a healthy server is at most two intervals and a round trip old. In intervals. */
const MAX_ACK_AGE_INTERVALS = 2.5;
/** An unchanged state is sent in full again after this time. In intervals. */
const FULL_RESEND_INTERVALS = 20;

/**
 * Decides which servers get only the digest of the state: those that have recently acknowledged a heartbeat with the
 * same state. All others get it in full. So a server that has restarted, or whose heartbeats don't arrive, has
 * everything again after a few heartbeats, and a digest that it does not know is no worse than a lost packet.
 *
 * A state that fits into one frame is always sent in full. A larger one is periodically sent in full again, until it is
 * acknowledged. Otherwise a path that loses fragments would look healthy until the next failover.
 */
export class StateSender {
  #state: EncodedState | undefined;
  /** Every heartbeat that was sent after this time has the current state. On the clock of the heartbeats. */
  #afterMs = -Infinity;
  #renewMs = -Infinity;
  #sentMs = -Infinity;
  readonly #acknowledgedMs = new Map<string, number>();

  constructor(private readonly intervalMs: number) {}

  /** Returns the encoded state of the heartbeat that is being sent. */
  next(heartbeat: Heartbeat): EncodedState {
    const state = encodeState(heartbeat, this.#state);
    if (state !== this.#state || heartbeat.sentMs >= this.#renewMs) {
      this.#afterMs = this.#sentMs;
      this.#renewMs = heartbeat.sentMs + FULL_RESEND_INTERVALS * this.intervalMs;
    }
    this.#sentMs = heartbeat.sentMs;
    return this.#state = state;
  }

  /** Notes which heartbeat `server` has accepted last; -Infinity if it has accepted none of this incarnation. */
  noteAck(server: string, acknowledgedMs: number): void {
    this.#acknowledgedMs.set(server, acknowledgedMs);
  }

  /** Returns whether the digest is enough for `server` in the heartbeat that is sent now. */
  isKnownTo(server: string): boolean {
    const acknowledgedMs = this.#acknowledgedMs.get(server) ?? -Infinity;
    return (this.#state?.bytes.length ?? 0) > FRAME_BYTES && acknowledgedMs > this.#afterMs &&
      this.#sentMs - acknowledgedMs <= MAX_ACK_AGE_INTERVALS * this.intervalMs;
  }
}
