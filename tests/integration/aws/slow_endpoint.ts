/** A fake AWS endpoint and proxy where a test can delay each step: the proxy's response, TLS, and the response. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { join } from "node:path";
import { certificates } from "../plugins/certificates.ts";

/** A host name that only the proxy can resolve. */
export const PROXIED_HOST = "ec2.aws.test";

/** A hook that runs while the client waits for the next step. The step proceeds when it resolves. */
export type DelayHook = () => Promise<void>;

/** Dispose of it with `await using`. */
export interface SlowEndpoint extends AsyncDisposable {
  plainPort: number;
  /** Speaks TLS, as `localhost` and as `PROXIED_HOST`. */
  tlsPort: number;
  proxy: string;
  /** The file with the certificate of the CA. */
  ca: string;
  /** The requests so far, decrypted. */
  received: string;
  /** Before the first byte of TLS is answered. */
  beforeTls: DelayHook;
  /** Before the proxy says that it is connected. */
  beforeConnected: DelayHook;
  /** Before a request is answered. */
  beforeAnswer: DelayHook;
}

const AT_ONCE: DelayHook = () => Promise.resolve();

/** Starts an endpoint that answers each request with `body`. */
export async function slowEndpoint(body: string): Promise<SlowEndpoint> {
  const directory = await Deno.makeTempDir({ prefix: "baton-slow-" });
  const { cert, key } = await certificates(directory, `localhost,DNS:${PROXIED_HOST}`);
  const sockets = new Set<Socket>();
  const take = (socket: Socket) => {
    sockets.add(socket);
    socket.on("error", () => socket.destroy());
    socket.on("close", () => sockets.delete(socket));
  };
  const answer = (socket: Socket) => {
    take(socket);
    let request = "";
    socket.on("data", async (part: Uint8Array) => {
      const text = new TextDecoder().decode(part);
      endpoint.received += text;
      request += text;
      const head = request.indexOf("\r\n\r\n");
      const length = Number(/content-length: *(\d+)/i.exec(request)?.[1] ?? 0);
      if (head < 0 || request.length < head + 4 + length) return;
      request = "";
      await endpoint.beforeAnswer();
      socket.write(`HTTP/1.1 200 OK\r\nContent-Type: text/xml\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    });
  };
  const plain = createServer(answer);
  const secure = createTlsServer({ cert, key }, answer);
  const securePort = await listening(secure);
  const front = createServer((socket) => {
    take(socket);
    socket.once("data", async (first: Uint8Array) => {
      socket.pause();
      await endpoint.beforeTls();
      passOn(socket, securePort, first);
    });
  });
  const proxy = createServer((socket) => {
    take(socket);
    socket.once("data", async () => {
      await endpoint.beforeConnected();
      if (socket.destroyed) return;
      passOn(socket, endpoint.tlsPort);
      socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
    });
  });
  const passOn = (socket: Socket, port: number, first?: Uint8Array) => {
    const behind = connect(port, "127.0.0.1");
    take(behind);
    socket.on("close", () => behind.destroy());
    behind.on("close", () => socket.destroy());
    if (first !== undefined) behind.write(first);
    socket.pipe(behind);
    behind.pipe(socket);
  };
  const servers = [plain, secure, front, proxy];
  const endpoint: SlowEndpoint = {
    plainPort: await listening(plain),
    tlsPort: await listening(front),
    proxy: `http://127.0.0.1:${await listening(proxy)}`,
    ca: join(directory, "ca.pem"),
    received: "",
    beforeTls: AT_ONCE,
    beforeConnected: AT_ONCE,
    beforeAnswer: AT_ONCE,
    [Symbol.asyncDispose]: async () => {
      for (const socket of sockets) socket.destroy();
      await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
      await Deno.remove(directory, { recursive: true });
    },
  };
  return endpoint;
}

function listening(server: Server): Promise<number> {
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => resolve((server.address() as AddressInfo).port));
  });
}
