/**
 * Recognizes heartbeats of the preview, the release before 0.1.0: the magic `BTN1`, an HMAC-SHA-256 of the rest, and
 * JSON that may be deflated.
 *
 * Only the sender's name is used. The preview can't read this release's packets and considers this server unreachable,
 * so the engine has to know that the sender is running (`core/cluster/protocol/unusable_packets.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import { inflateSync } from "node:zlib";

const MAGIC = Buffer.from("BTN1");
const BODY_OFFSET = MAGIC.length + 32;
const DEFLATED = 0x78;
const MAX_BODY_BYTES = 256 * 1024;

/** The message for operators about a server that sends such heartbeats. */
export const RUNS_THE_PREVIEW =
  "it runs the preview release of Baton, which can't read heartbeats from later releases; upgrade it";

/**
 * Returns the sender of a preview heartbeat addressed to `me`; undefined for any other packet, or if no key matches.
 */
export function previewSender(
  packet: Uint8Array,
  keys: readonly Uint8Array[],
  cluster: string,
  me: string,
): string | undefined {
  if (packet.length <= BODY_OFFSET || !MAGIC.equals(packet.subarray(0, MAGIC.length))) return undefined;
  const [hash, body] = [packet.subarray(MAGIC.length, BODY_OFFSET), packet.subarray(BODY_OFFSET)];
  // The preview treats a whole key file as one key, whereas this release reads two long lines as two keys.
  const whole = keys.length === 2 ? [Buffer.concat([keys[0]!, Buffer.from("\n"), keys[1]!])] : [];
  if (![...keys, ...whole].some((key) => timingSafeEqual(hash, createHmac("sha256", key).update(body).digest()))) {
    return undefined;
  }
  try {
    const json = body[0] === DEFLATED ? inflateSync(body, { maxOutputLength: MAX_BODY_BYTES }) : Buffer.from(body);
    const payload = JSON.parse(json.toString());
    const from: unknown = payload.beat.from;
    return payload.cluster === cluster && payload.to === me && typeof from === "string" ? from : undefined;
  } catch {
    // The inner part of this release's own packets has the same magic and HMAC, but different content.
    return undefined;
  }
}
