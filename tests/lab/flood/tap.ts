/**
 * A relay on the interconnect that records heartbeats, as an attacker on the path could.
 *
 * @module
 */
import { HEADER_BYTES } from "../../../core/agent/interconnect/packet_filter.ts";

const MAX_RECORDED = 2_000;

/** Forwards everything that it receives to one loopback port. */
export class Tap {
  #heartbeats: Uint8Array[] = [];

  private constructor(private readonly socket: Deno.DatagramConn, readonly port: number) {}

  static open(targetPort: number): Tap {
    const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
    const tap = new Tap(socket, (socket.addr as Deno.NetAddr).port);
    void tap.#pass({ transport: "udp", hostname: "127.0.0.1", port: targetPort });
    return tap;
  }

  /** How many heartbeats were recorded. */
  get count(): number {
    return this.#heartbeats.length;
  }

  /** Returns the heartbeats that were recorded since the last call. */
  take(): Uint8Array[] {
    const heartbeats = this.#heartbeats;
    this.#heartbeats = [];
    return heartbeats;
  }

  close(): void {
    this.socket.close();
  }

  async #pass(to: Deno.NetAddr): Promise<void> {
    try {
      for await (const [packet] of this.socket) {
        await this.socket.send(packet, to);
        const body = new TextDecoder("latin1").decode(packet.subarray(HEADER_BYTES));
        if (body.startsWith("BTN1") && this.count < MAX_RECORDED) this.#heartbeats.push(packet.slice());
      }
    } catch {
      // It was closed.
    }
  }
}
