/**
 * The wire format of a beacon, a signed UDP packet that is small enough for any network path. A beacon shows that its
 * sender is alive although its heartbeats don't get through (`beacons.ts`). It echoes the latest message that the
 * sender has received from the addressee, so that a replay proves nothing.
 *
 * The early release uses the same format. With it, a dead man's switch reports that it has stopped a group after its
 * agent died.
 *
 * @module
 */
import type { Moment } from "../../cluster/protocol/message.ts";
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import * as z from "zod/mini";
import { clockMs, count, name } from "../schemas.ts";

const MAGIC = Buffer.from("BTS1");
const HASH_BYTES = 32;
const HEADER_BYTES = MAGIC.length + HASH_BYTES;

const moment = z.object({ incarnation: name, sentMs: clockMs });
const head = { cluster: name, from: name, to: name };

const schema = z.discriminatedUnion("kind", [
  /** "I am here; my heartbeats have so many bytes, and you don't acknowledge them." */
  z.object({ ...head, kind: z.literal("here"), moment, echo: z.nullable(moment), bytes: count }),
  /** "You have a name that I know at another address." */
  z.object({ ...head, kind: z.literal("name"), echo: moment, at: z.string().check(z.maxLength(256)) }),
  /** "I am a new machine with this name, and want to send an RPC." */
  z.object({ ...head, kind: z.literal("knock") }),
  /** "My agent has died, and the group is down." Sent by the dead man's switch. */
  z.object({ ...head, kind: z.literal("release"), incarnation: name, group: name, epoch: count }),
]);

/** The content of a beacon. */
export type BeaconPacket = z.infer<typeof schema>;

/** Returns true if a packet has the magic bytes of a beacon. Does not authenticate it. */
export function isBeacon(packet: Uint8Array): boolean {
  return packet.length > HEADER_BYTES && MAGIC.every((byte, at) => packet[at] === byte);
}

/** Encodes and signs a beacon. */
export function packBeacon(key: Uint8Array, packet: BeaconPacket): Buffer {
  const body = Buffer.from(JSON.stringify(packet));
  return Buffer.concat([MAGIC, hash(key, body), body]);
}

/** Verifies and decodes a beacon for `me`. Returns undefined if it is invalid. */
export function unpackBeacon(
  key: Uint8Array,
  cluster: string,
  me: string,
  bytes: Uint8Array,
): BeaconPacket | undefined {
  const packet = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const body = packet.subarray(HEADER_BYTES);
  if (!isBeacon(packet) || !timingSafeEqual(packet.subarray(MAGIC.length, HEADER_BYTES), hash(key, body))) {
    return undefined;
  }
  try {
    const { data } = schema.safeParse(JSON.parse(body.toString()));
    return data?.cluster === cluster && data.to === me ? data : undefined;
  } catch {
    return undefined;
  }
}

/** Returns only the fields that identify a sent message, as the engine expects them. */
export function momentOf({ incarnation, sentMs }: Moment): Moment {
  return { incarnation, sentMs };
}

function hash(key: Uint8Array, body: Uint8Array): Buffer {
  return createHmac("sha256", key).update(MAGIC).update(body).digest();
}
