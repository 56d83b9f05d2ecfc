/**
 * One direction of the interconnect between two servers: a relay on loopback that can be cut. So a partition needs
 * neither root nor a firewall: each server's configuration has the relay as its peer's address.
 */
import type { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { connect, createServer, type Socket } from "node:net";
import { freePort } from "./ports.ts";

/** A relay from one server to another on one port, for heartbeats (UDP) and requests (TCP). */
export class Wire {
  /** While true, nothing is forwarded, not even the closing of a connection. */
  cut = false;
  readonly #connections = new Set<Socket>();
  readonly #ends: (() => Promise<void>)[] = [];

  private constructor(readonly port: number, private readonly targetPort: number) {}

  /** Listens on a free port and forwards everything to `targetPort`. */
  static async open(targetPort: number): Promise<Wire> {
    const wire = new Wire(freePort(), targetPort);
    await Promise.all([wire.#listen(), wire.#receive()]);
    return wire;
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    await Promise.all(this.#ends.map((end) => end()));
  }

  async #receive(): Promise<void> {
    const socket = createSocket("udp4");
    this.#ends.push(() => new Promise((resolve) => socket.close(() => resolve())));
    socket.on("message", (packet: Buffer) => {
      if (!this.cut) socket.send(packet, this.targetPort, "127.0.0.1");
    });
    await new Promise<void>((resolve, reject) => {
      socket.once("error", reject);
      socket.bind(this.port, "127.0.0.1", () => {
        socket.off("error", reject);
        socket.on("error", () => {});
        resolve();
      });
    });
  }

  async #listen(): Promise<void> {
    const server = createServer((client) => this.#pass(client));
    this.#ends.push(() => new Promise((resolve) => server.close(() => resolve())));
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(this.port, "127.0.0.1", resolve);
    });
  }

  #pass(client: Socket): void {
    const server = connect(this.targetPort, "127.0.0.1");
    for (const [from, to] of [[client, server], [server, client]] as const) {
      this.#connections.add(from);
      from.on("data", (part) => {
        if (this.cut) return;
        // A connection whose other end was lost during the cut is reset on its next use.
        if (to.destroyed) from.destroy();
        else to.write(part);
      });
      from.on("error", () => {});
      from.on("close", () => {
        this.#connections.delete(from);
        if (!this.cut) to.destroySoon();
      });
    }
  }
}
