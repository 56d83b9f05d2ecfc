import assert from "node:assert/strict";
import { readAll } from "../../../core/agent/interconnect/interconnect.ts";

const FROM: Deno.NetAddr = { transport: "udp", hostname: "127.0.0.1", port: 9 };

/** Returns a fake socket that always has another packet ready. */
function flooded(closed: AbortSignal): { socket: Deno.DatagramConn; count: () => number } {
  let count = 0;
  const receive = (buffer: Uint8Array): Promise<[Uint8Array, Deno.Addr]> => {
    if (closed.aborted) return Promise.reject(new Deno.errors.BadResource("closed"));
    count++;
    return Promise.resolve([buffer.subarray(0, 1), FROM]);
  };
  return { socket: { receive } as unknown as Deno.DatagramConn, count: () => count };
}

Deno.test("intake: an endless flood of packets does not starve the event loop", async () => {
  const closed = new AbortController();
  const { socket, count } = flooded(closed.signal);
  // Safety limit: a read loop that starves the timers would never end otherwise.
  const take = () => {
    if (count() > 2_000_000) closed.abort();
  };
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks === 20) closed.abort();
  }, 2);
  await readAll(socket, take, closed.signal);
  clearInterval(timer);
  assert.equal(ticks, 20, `${count()} packets and ${ticks} ticks`);
});

Deno.test("intake: reading continues after a handler throws, which is reported as uncaught, and after a socket error", async () => {
  const closed = new AbortController();
  const messages: string[] = [];
  const listener = (event: ErrorEvent) => {
    event.preventDefault();
    messages.push(event.error.message);
  };
  globalThis.addEventListener("error", listener);
  let asked = 0;
  const receive = (buffer: Uint8Array): Promise<[Uint8Array, Deno.Addr]> => {
    asked++;
    if (asked === 2) return Promise.reject(new Error("Connection refused (os error 111)"));
    return Promise.resolve([buffer.subarray(0, asked), FROM]);
  };
  const lengths: number[] = [];
  try {
    await readAll({ receive } as unknown as Deno.DatagramConn, (packet) => {
      lengths.push(packet.length);
      if (asked === 1) throw new Error("bad");
      if (asked === 4) closed.abort();
    }, closed.signal);
  } finally {
    globalThis.removeEventListener("error", listener);
  }
  assert.deepEqual(lengths, [1, 3, 4]);
  assert.equal(messages.length, 1);
  assert.match(messages[0]!, /"a packet of the interconnect".*: bad$/);
});
