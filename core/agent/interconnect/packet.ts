/**
 * The wire format of a heartbeat:
 *
 * 1. Four magic bytes.
 * 2. An HMAC over the rest.
 * 3. A line of JSON with the cluster, the addressee, the heartbeat's header (`pulse`: timestamps and acknowledgements)
 *    and the digest of the sender's state. Each server gets only the acknowledgement that is meant for it.
 * 4. The sender's state (`heartbeat_state.ts`), unless the addressee already has it.
 *
 * The HMAC proves that the heartbeat comes from a holder of the key and was not modified. The engine detects replays:
 * by a sequence number within one incarnation (run) of an agent, and across incarnations by requiring proof that the
 * sender has received something recent (`core/cluster/protocol/peers.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import * as z from "zod/mini";
import type { Heartbeat } from "../../cluster/protocol/message.ts";
import { firstProblem, heartbeatHeaderSchema, name } from "../schemas.ts";
import { type EncodedState, encodeState, StateReader } from "./heartbeat_state.ts";

const MAGIC = Buffer.from("BTN1");
const HASH_BYTES = 32;
const HEADER_BYTES = MAGIC.length + HASH_BYTES;

/** The largest packet; UDP carries no more. In bytes. */
export const MAX_PACKET_BYTES = 60_000;

const firstLineSchema = z.object({ cluster: z.string(), to: z.string(), pulse: heartbeatHeaderSchema, digest: name });

/** Encodes a heartbeat for one server. If the state has no `bytes`, the packet contains only its digest. */
export function pack(
  key: Uint8Array,
  cluster: string,
  to: string,
  heartbeat: Heartbeat,
  { digest, bytes }: Pick<EncodedState, "digest"> & Partial<EncodedState> = encodeState(heartbeat),
): Buffer {
  const { from, incarnation, sequence, sentMs, acks, signs } = heartbeat;
  const pulse = {
    from,
    incarnation,
    sequence,
    sentMs,
    acks: { [to]: acks[to] },
    signs: signs?.[to] && { [to]: signs[to] },
  };
  const head = Buffer.from(`${JSON.stringify({ cluster, to, pulse, digest })}\n`);
  const body = bytes === undefined ? head : Buffer.concat([head, bytes]);
  return Buffer.concat([MAGIC, hash(key, body), body]);
}

/**
 * Decodes a heartbeat for `me`. Returns an error message if it is invalid, and undefined if it has only the digest of a
 * state that `reader` does not know.
 */
export function unpack(
  key: Uint8Array,
  cluster: string,
  me: string,
  packet: Uint8Array,
  reader: StateReader = new StateReader(),
): Heartbeat | string | undefined {
  const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
  if (bytes.length <= HEADER_BYTES || bytes.length > MAX_PACKET_BYTES || !bytes.subarray(0, 4).equals(MAGIC)) {
    return "the packet is not a heartbeat from this version of Baton";
  }
  const body = bytes.subarray(HEADER_BYTES);
  if (!timingSafeEqual(bytes.subarray(MAGIC.length, HEADER_BYTES), hash(key, body))) {
    return "the sender does not have this cluster's key";
  }
  // From here on the sender is known to hold the key.
  try {
    const end = body.indexOf(0x0a) + 1 || body.length;
    const first = firstLineSchema.safeParse(JSON.parse(body.toString("utf8", 0, end)));
    if (!first.success) return ofOtherVersion(firstProblem(first.error));
    if (first.data.cluster !== cluster) return `the packet is addressed to the cluster ${first.data.cluster}`;
    if (first.data.to !== me) return `the packet is addressed to the server ${first.data.to}`;
    const news = reader.read(first.data.digest, body.subarray(end));
    return typeof news === "string" ? ofOtherVersion(news) : news && { ...first.data.pulse, ...news };
  } catch (error) {
    return `the packet is malformed (${(error as Error).message})`;
  }
}

function ofOtherVersion(problem: string): string {
  return `the packet is not a valid heartbeat for this version of Baton (${problem})`;
}

function hash(key: Uint8Array, body: Uint8Array): Buffer {
  return createHmac("sha256", key).update(body).digest();
}
