/**
 * Allocates loopback ports for agents that start later. Several programs and test files do this at the same time,
 * and a port that is only probed could be given to two of them. So each reserves a block of ports for as long as it
 * runs.
 *
 * @module
 */

/**
 * Linux gives outgoing connections ports from 32768 on. A lower port stays free until a program binds it, so an
 * agent that starts later still gets it.
 */
const PORTS = { first: 10_240, last: 32_767 } as const;
/** The number of ports in a block. The owner listens on the first one, as a lock. */
const BLOCK = 128;

const mark = reserve();
const block = mark.addr.port;
let given = 0;

/** Returns a port that is free for UDP and TCP. It can be bound at once, and refuses connections until then. */
export function freePort(): number {
  const used = Deno.build.os === "linux" ? portsInUse() : undefined;
  for (let tries = 0; tries < BLOCK; tries++) {
    const port = block + 1 + given++ % (BLOCK - 1);
    if (used ? !used.has(port) : canBind(port)) return port;
  }
  throw new Error(`all ports from ${block} to ${block + BLOCK - 1} are in use`);
}

/** Reads the kernel's tables, because a probing socket may linger after closing. 06 is TIME_WAIT, 0A LISTEN. */
export function portsInUse(states = /^(?!06)/): Set<number> {
  const tables = ["tcp", "udp", "tcp6", "udp6"].map((name) => {
    try {
      return Deno.readTextFileSync(`/proc/net/${name}`);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return "";
      throw error;
    }
  });
  const rows = [...tables.join("").matchAll(/^ *\d+: \w+:(\w{4}) \S+ (\w\w) /gm)];
  return new Set(rows.filter(([, , state]) => states.test(state!)).map(([, port]) => parseInt(port!, 16)));
}

function canBind(port: number): boolean {
  try {
    Deno.listen({ hostname: "127.0.0.1", port }).close();
    Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

/** Listens on the first port of an unclaimed block. */
function reserve(): Deno.TcpListener {
  const blocks = Math.floor((PORTS.last - PORTS.first + 1) / BLOCK);
  for (let tries = 1;; tries++) {
    const port = PORTS.first + BLOCK * Math.floor(Math.random() * blocks);
    try {
      const listener = Deno.listen({ hostname: "127.0.0.1", port });
      // The listener stays open until the program exits, without keeping it alive.
      listener.unref();
      return listener;
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse) || tries === 10 * blocks) throw error;
    }
  }
}
