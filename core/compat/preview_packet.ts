/**
 * Recognizes heartbeats of the preview: the mark `BTN1`, HMAC-SHA-256 of the rest, and JSON that may be deflated.
 *
 * Nothing but the name of the sender is believed. The preview can't read our packets and takes this server for silent,
 * so the engine has to know that it is there (`core/cluster/protocol/presence.ts`).
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import { inflateSync } from "node:zlib";

const MARK = Buffer.from("BTN1");
const BODY_AT = MARK.length + 32;
const DEFLATED = 0x78;
const MAX_BODY_BYTES = 256 * 1024;

/** The words for operators about a server that sends such heartbeats. */
export const RUNS_THE_PREVIEW =
  "it runs the preview release of Baton, which can't read heartbeats from later releases; upgrade it";

/** Returns the sender of a heartbeat of the preview for `me`; undefined if the packet is none, or has none of the keys. */
export function previewSender(
  packet: Uint8Array,
  keys: readonly Uint8Array[],
  cluster: string,
  me: string,
): string | undefined {
  if (packet.length <= BODY_AT || !MARK.equals(packet.subarray(0, MARK.length))) return undefined;
  const [hash, body] = [packet.subarray(MARK.length, BODY_AT), packet.subarray(BODY_AT)];
  // The preview takes the whole text of a key file for one key, and we take two long lines for two.
  const whole = keys.length === 2 ? [Buffer.concat([keys[0]!, Buffer.from("\n"), keys[1]!])] : [];
  if (![...keys, ...whole].some((key) => timingSafeEqual(hash, createHmac("sha256", key).update(body).digest()))) {
    return undefined;
  }
  try {
    const json = body[0] === DEFLATED ? inflateSync(body, { maxOutputLength: MAX_BODY_BYTES }) : Buffer.from(body);
    const said = JSON.parse(json.toString());
    const from: unknown = said.beat.from;
    return said.cluster === cluster && said.to === me && typeof from === "string" ? from : undefined;
  } catch {
    // The inner part of one of our own packets has the same mark and hash, and other content.
    return undefined;
  }
}
