/**
 * The traffic that an attacker without the cluster key can send.
 *
 * @module
 */
import { createHash } from "node:crypto";

const PACKETS = 2_000;

function random(bytes: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(bytes));
}

function behind(magic: string, bytes: number): Uint8Array {
  const packet = random(bytes);
  packet.set(new TextEncoder().encode(magic));
  return packet;
}

const many = (make: () => Uint8Array) => Array.from({ length: PACKETS }, make);

/** Random bytes. */
export const garbage = (): Uint8Array[] => many(() => random(300));

/**
 * Packets whose header names a real server, each with a new incarnation, so that the receiver has to compute every
 * signature.
 */
export function forged(cluster: string, from: string): Uint8Array[] {
  const name = createHash("sha256").update(`${cluster}\0${from}`).digest().subarray(0, 8);
  return many(() => {
    const packet = behind("BTN2", 300);
    packet.set(name, 4);
    // Give the packet a valid sequence number.
    packet.fill(0, 20, 24);
    return packet;
  });
}

/** Connections at a time, and requests that each sends at once. */
const [CONNECTIONS, REQUESTS] = [50, 2_000];

/** Connects to a port of loopback as often as it can, and sends many requests each time. Resolves with how often. */
export async function connections(port: number, seconds: number): Promise<number> {
  const requests = new TextEncoder().encode("GET / HTTP/1.1\r\nAuthorization: x\r\n\r\n".repeat(REQUESTS));
  const untilMs = performance.now() + seconds * 1_000;
  let count = 0;
  await Promise.all(Array.from({ length: CONNECTIONS }, async () => {
    while (performance.now() < untilMs) {
      try {
        using connection = await Deno.connect({ hostname: "127.0.0.1", port });
        count += 1;
        await connection.write(requests);
        await connection.read(new Uint8Array(100));
      } catch {
        // The other side closed the connection.
      }
    }
  }));
  return count;
}
