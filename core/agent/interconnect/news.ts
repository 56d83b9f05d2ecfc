/**
 * The news of a heartbeat is all of it that stays the same while nothing happens: everything but its times and
 * acknowledgements. On the wire it is lines of JSON, one for the server and one for each group. So a reader parses
 * nothing if it knows the digest, and otherwise only the lines that have changed.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { deflateSync, inflateSync } from "node:zlib";
import { without } from "../../base/defined.ts";
import type { GroupNews, Heartbeat, Pulse } from "../../cluster/protocol/message.ts";
import { condition, cutToSize, firstProblem, groupLineSchema, name, serverNewsSchema } from "../schemas.ts";

/** The longest news as JSON, in both directions, in bytes. A longer one is not deflated, and so is too large. */
export const MAX_NEWS_BYTES = 256 * 1024;

/** News up to this size fits into one frame of 1,500 bytes with all that goes before it. Longer news is deflated. */
export const FRAME_BYTES = 1_000;

/** The first byte of deflated data in the zlib format; JSON never begins with it. */
const DEFLATED = 0x78;

/** The parts of a group's news that are for people. They may contain times, and then change with every heartbeat. */
const REASONS = ["why", "crowded", "unwell", "slow"] as const;

/** A heartbeat without its pulse. */
export type News = Omit<Heartbeat, keyof Pulse>;

/** News that is ready to be sent. */
export interface WrittenNews {
  text: string;
  digest: string;
  bytes: Uint8Array;
}

/** Returns the news of a heartbeat; `before` itself if it is the same. */
export function writeNews(heartbeat: Heartbeat, before?: WrittenNews): WrittenNews {
  const { from: _f, incarnation: _i, sequence: _n, sentMs: _t, acks: _a, signs: _s, groups, ...server } = heartbeat;
  const lines = [JSON.stringify(server)];
  for (const [group, news] of Object.entries(groups)) lines.push(JSON.stringify([group, shortened(news)]));
  const text = lines.join("\n");
  if (text === before?.text) return before;
  const plain = Buffer.from(text);
  const digest = createHash("sha256").update(plain).digest("base64url").slice(0, 22);
  const isDeflated = plain.length > FRAME_BYTES && plain.length <= MAX_NEWS_BYTES;
  return { text, digest, bytes: isDeflated ? deflateSync(plain) : plain };
}

/**
 * Cuts the reasons, which are for people and may contain what a plugin said. With one that is too long the heartbeat
 * would fit no packet, and the others would take a server for dead that only has too much to say.
 */
function shortened(news: GroupNews): GroupNews {
  let short = news;
  for (const key of REASONS) {
    const reason = news[key];
    if (reason !== undefined) short = { ...short, [key]: cutToSize(reason) };
  }
  return short;
}

interface ReadNews {
  digest: string;
  news: News;
  /** The groups by their lines. */
  lines: Map<string, [string, GroupNews]>;
}

/** Reads the news of one server. News that has not changed is the same object as before, and so is that of a group. */
export class NewsReader {
  #kept: ReadNews | undefined;
  #latest: ReadNews | undefined;

  /** Returns the news; a string with the reason if it is none; undefined if it was left out and is not known here. */
  read(digest: string, bytes: Uint8Array): News | string | undefined {
    const read = this.#kept?.digest === digest ? this.#kept : bytes.length > 0 ? this.#parse(digest, bytes) : undefined;
    if (typeof read !== "object") return read;
    return (this.#latest = read).news;
  }

  /** Remembers the news that was read last. A recorded or overtaken packet must not replace what its sender counts on. */
  keep(): void {
    this.#kept = this.#latest;
  }

  #parse(digest: string, bytes: Uint8Array): ReadNews | string {
    // The output is bounded, because a few deflated bytes can inflate to gigabytes.
    const plain = bytes[0] === DEFLATED ? inflateSync(bytes, { maxOutputLength: MAX_NEWS_BYTES }) : Buffer.from(bytes);
    const [first = "", ...others] = plain.toString().split("\n");
    const server = serverNewsSchema.safeParse(JSON.parse(first));
    if (!server.success) return firstProblem(server.error);
    const lines: ReadNews["lines"] = new Map();
    const facts = new Map<string, GroupNews>();
    for (const line of others) {
      const group = this.#kept?.lines.get(line) ?? readGroup(line, facts);
      if (typeof group === "string") return `group ${lines.size + 1}: ${group}`;
      lines.set(line, group);
    }
    return { digest, news: { ...server.data, groups: Object.fromEntries(lines.values()) }, lines };
  }
}

/**
 * Returns the group of a line, or why it is none. Many groups differ only in their names and reasons, so the other
 * facts are checked once, and kept in `known`.
 */
function readGroup(line: string, known: Map<string, GroupNews>): [string, GroupNews] | string {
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

/** Returns the facts with the reasons in `said`; undefined if one of these is invalid. */
function withReasons(facts: GroupNews, said: Record<string, unknown>): GroupNews | undefined {
  const news = { ...facts };
  for (const key of REASONS) {
    if (said[key] === undefined) continue;
    const reason = condition.safeParse(said[key]);
    if (!reason.success) return undefined;
    news[key] = reason.data;
  }
  return news;
}

// Decides which servers get only the digest of the news: those that have just acknowledged a heartbeat with
// the same news. All others get it whole. So a server that has restarted, or can't be heard, has everything again after
// a few heartbeats, and a digest that it can't read is no worse than a packet that is lost.
//
// News that fits one frame is always sent. Longer news is sent again from time to time, until it is acknowledged.
// Otherwise a path that loses fragments would look well until the next failover.

/** The acknowledgement of a healthy server is at most two intervals and a round trip old. In intervals. */
const FRESH = 2.5;
/** The same news is sent whole again after this time. In intervals. */
const RENEWED = 20;

/** The news that one server has sent, and who has it. */
export class Editions {
  #news: WrittenNews | undefined;
  /** Every heartbeat that was sent after this time has the present edition. On the clock of the heartbeats. */
  #afterMs = -Infinity;
  #renewMs = -Infinity;
  #sentMs = -Infinity;
  readonly #acknowledgedMs = new Map<string, number>();

  constructor(private readonly intervalMs: number) {}

  /** Returns the news of the heartbeat that is sent now. */
  next(heartbeat: Heartbeat): WrittenNews {
    const news = writeNews(heartbeat, this.#news);
    if (news !== this.#news || heartbeat.sentMs >= this.#renewMs) {
      this.#afterMs = this.#sentMs;
      this.#renewMs = heartbeat.sentMs + RENEWED * this.intervalMs;
    }
    this.#sentMs = heartbeat.sentMs;
    return this.#news = news;
  }

  /** Notes which heartbeat `server` has taken last; -Infinity if it has taken none of this incarnation. */
  heard(server: string, acknowledgedMs: number): void {
    this.#acknowledgedMs.set(server, acknowledgedMs);
  }

  /** Returns whether the digest is enough for `server` in the heartbeat that is sent now. */
  isKnownTo(server: string): boolean {
    const acknowledgedMs = this.#acknowledgedMs.get(server) ?? -Infinity;
    return (this.#news?.bytes.length ?? 0) > FRAME_BYTES && acknowledgedMs > this.#afterMs &&
      this.#sentMs - acknowledgedMs <= FRESH * this.intervalMs;
  }
}
