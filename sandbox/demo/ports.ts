/**
 * Hands out ports of loopback for agents that start later. Several programs and test files do this at the same time,
 * and a port that is only looked at could be given to two of them. So each reserves a block of ports for as long as it
 * runs.
 *
 * @module
 */

/**
 * Linux gives outgoing connections ports from 32768 on. A port below stays free until somebody asks for it, so an agent
 * that starts later still gets it.
 */
const PORTS = { first: 10_240, last: 32_767 } as const;
/** The number of ports in a block. The first one is the mark of its owner. */
const BLOCK = 128;

const mark = reserve();
const block = mark.addr.port;
let given = 0;

/** Returns a port that is free for UDP and TCP, so that it can be bound at once. */
export async function freeInterconnectPort(): Promise<number> {
  for (;;) {
    const listener = nextListener();
    const { port } = listener.addr;
    const free = isFreeForUdp(port);
    listener.close();
    if (free && !await isInherited(port)) return port;
  }
}

/** Returns a free TCP port. */
export function freeTcpPort(): number {
  using listener = nextListener();
  return listener.addr.port;
}

function isFreeForUdp(port: number): boolean {
  try {
    Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}

/**
 * Returns whether a listener that was closed here still accepts. A program that another thread is starting holds a copy
 * of every socket for a moment. One that has the UDP socket has the listener too, because that was open for longer.
 */
async function isInherited(port: number): Promise<boolean> {
  if (Deno.build.os === "windows") return false;
  try {
    (await Deno.connect({ hostname: "127.0.0.1", port })).close();
    return true;
  } catch (error) {
    return !(error instanceof Deno.errors.ConnectionRefused);
  }
}

/** Listens on the next free port of the block. */
function nextListener(): Deno.TcpListener {
  for (let tries = 1;; tries++) {
    try {
      return Deno.listen({ hostname: "127.0.0.1", port: block + 1 + given++ % (BLOCK - 1) });
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse) || tries === BLOCK) throw error;
    }
  }
}

/** Listens on the first port of a block that nobody else has. */
function reserve(): Deno.TcpListener {
  const blocks = Math.floor((PORTS.last - PORTS.first + 1) / BLOCK);
  for (let tries = 1;; tries++) {
    const port = PORTS.first + BLOCK * Math.floor(Math.random() * blocks);
    try {
      const listener = Deno.listen({ hostname: "127.0.0.1", port });
      // It listens until this program ends, which does not wait for it.
      listener.unref();
      return listener;
    } catch (error) {
      if (!(error instanceof Deno.errors.AddrInUse) || tries === 10 * blocks) throw error;
    }
  }
}
