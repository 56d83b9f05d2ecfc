/**
 * The tie-breaker of a pair. Where agents are killed it must not be `ping`: if a process exits just as one of its pings
 * completes, the drivers of Wine deadlock, and from then on every program hangs that queries a file.
 *
 * @module
 */
import { freePort } from "../../../../sandbox/demo/ports.ts";

/** A tie-breaker that a test can make unreachable. */
export interface Gateway {
  /** Its entry in `cluster.yaml`. */
  yaml: string;
  answer(yes: boolean): Promise<void>;
}

/** A ping tie-breaker, answered by the kernel of this network namespace. */
export const PING_GATEWAY: Gateway = {
  yaml: "{ type: ping, addresses: [127.0.0.1] }",
  answer: (yes) => Deno.writeTextFile("/proc/sys/net/ipv4/icmp_echo_ignore_all", yes ? "0" : "1"),
};

/** Returns a port that accepts connections. */
export function tcpGateway(): Gateway {
  const port = freePort();
  const listen = () => Deno.serve({ hostname: "127.0.0.1", port, onListen() {} }, () => new Response());
  let server: Deno.HttpServer | undefined = listen();
  return {
    yaml: `{ type: tcp, host: 127.0.0.1, port: ${port} }`,
    async answer(yes) {
      await server?.shutdown();
      server = yes ? listen() : undefined;
    },
  };
}
