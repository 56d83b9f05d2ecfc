/**
 * Seals (encrypts and authenticates) the messages of the RPC channel with AES-256-GCM. Each purpose has its own key,
 * derived from the cluster key (HKDF-SHA-256, RFC 5869). So a response can't be passed off as a request, nor a channel
 * message as a heartbeat. A sealed message is also bound to associated data (names, and the message that it responds
 * to), which must be the same at both ends.
 *
 * The runtime does the cryptography off the agent's main thread, however long the message is.
 *
 * @module
 */

/**
 * The purpose of a message. A `greeting` is the response to a `hello`; `question` and `answer` are an RPC's request and
 * response.
 */
export type Purpose = "hello" | "greeting" | "question" | "answer" | "ticket";

/**
 * The size of the nonce, which is random for each message. With 2^32 messages of one purpose, the probability of a
 * collision is 2^-33.
 */
const NONCE_BYTES = 12;
const TEXT = new TextEncoder();

/** Seals and opens messages with any secret. */
export class Sealer {
  /** The derived keys, cached for as long as the secret is referenced. */
  readonly #keys = new WeakMap<Uint8Array, Map<Purpose, Promise<CryptoKey>>>();

  /** Seals `content`, any JSON value. `associatedData` is authenticated but not sent. */
  async seal(
    secret: Uint8Array,
    purpose: Purpose,
    associatedData: readonly string[],
    content: unknown,
  ): Promise<Uint8Array<ArrayBuffer>> {
    const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
    const algorithm = { name: "AES-GCM", iv, additionalData: TEXT.encode(JSON.stringify(associatedData)) };
    const key = await this.#key(secret, purpose);
    const sealed = await crypto.subtle.encrypt(algorithm, key, TEXT.encode(JSON.stringify(content)));
    const message = new Uint8Array(NONCE_BYTES + sealed.byteLength);
    message.set(iv);
    message.set(new Uint8Array(sealed), NONCE_BYTES);
    return message;
  }

  /** Opens a sealed message. Returns undefined unless it was sealed with this secret, purpose and associated data. */
  async open(
    secret: Uint8Array,
    purpose: Purpose,
    associatedData: readonly string[],
    message: Uint8Array<ArrayBuffer>,
  ): Promise<unknown> {
    const iv = message.subarray(0, NONCE_BYTES);
    if (iv.length < NONCE_BYTES) return undefined;
    const algorithm = { name: "AES-GCM", iv, additionalData: TEXT.encode(JSON.stringify(associatedData)) };
    const key = await this.#key(secret, purpose);
    let opened: ArrayBuffer;
    try {
      opened = await crypto.subtle.decrypt(algorithm, key, message.subarray(NONCE_BYTES));
    } catch {
      return undefined;
    }
    return JSON.parse(new TextDecoder().decode(opened));
  }

  #key(secret: Uint8Array, purpose: Purpose): Promise<CryptoKey> {
    let keys = this.#keys.get(secret);
    if (!keys) this.#keys.set(secret, keys = new Map());
    let key = keys.get(purpose);
    if (!key) keys.set(purpose, key = derive(secret, purpose));
    return key;
  }
}

async function derive(secret: Uint8Array, purpose: Purpose): Promise<CryptoKey> {
  const material = await crypto.subtle.importKey("raw", Uint8Array.from(secret), "HKDF", false, ["deriveKey"]);
  const info = TEXT.encode(`baton channel 1 ${purpose}`);
  const algorithm = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info };
  return await crypto.subtle.deriveKey(algorithm, material, { name: "AES-GCM", length: 256 }, false, [
    "encrypt",
    "decrypt",
  ]);
}
