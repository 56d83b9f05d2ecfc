/**
 * Many clients of the API at once: subscribers of events, and others that read the status again and again.
 *
 * @module
 */
import { sleep } from "../../kit/wait.ts";

/** Subscribers, connections that read the status, and the requests that these send in a second, all together. */
const [SUBSCRIBERS, READERS, PER_SECOND] = [1_000, 20, 1_000];
/** The time after which the memory of subscribers that have left must be free, in milliseconds. */
const FREE_MS = 5_000;
/** How much more memory a second crowd of subscribers may need than the first one, in MiB. */
const MAX_MORE_MB = 15;

const decoder = new TextDecoder();
const head = (path: string) => new TextEncoder().encode(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);

/** Loads the agent at this URL. Resolves with the figures as text. */
export async function clientsOf(url: string, pid: number, seconds: number): Promise<string> {
  const port = Number(new URL(url).port);
  const beforeMb = await memoryOf(pid);
  const subscribers: Deno.TcpConn[] = [];
  let left = 0;
  const subscribe = async () => {
    for (let count = 0; count < SUBSCRIBERS; count++) {
      const subscriber = await Deno.connect({ hostname: "127.0.0.1", port });
      subscribers.push(subscriber);
      await subscriber.write(head("/api/v1/events"));
      void drain(subscriber, () => left += 1);
    }
  };
  const leave = async () => {
    for (const subscriber of subscribers.splice(0)) subscriber.close();
    await sleep(FREE_MS);
    return await memoryOf(pid);
  };
  try {
    await subscribe();
    const untilMs = performance.now() + seconds * 1_000;
    const took = (await Promise.all(Array.from({ length: READERS }, () => readStatus(port, untilMs)))).flat();
    took.sort((a, b) => a - b);
    const stayed = SUBSCRIBERS - left;
    const duringMb = await memoryOf(pid);
    const afterMb = await leave();
    // The process may keep freed memory. What matters is that it reuses it.
    await subscribe();
    const againMb = await leave();
    if (againMb > afterMb + MAX_MORE_MB) {
      throw new Error(`the agent keeps memory of subscribers that have left: ${afterMb}, then ${againMb} MiB`);
    }
    return `${stayed} subscribers, ${Math.round(took.length / seconds)} status requests/s, half of them within ` +
      `${Math.round(took[took.length >> 1] ?? NaN)} ms and 99 % within ${
        Math.round(took[Math.floor(took.length * 0.99)] ?? NaN)
      } ms, ` +
      `memory ${beforeMb}, ${duringMb}, later ${afterMb}, and after as many again ${againMb} MiB, `;
  } finally {
    for (const subscriber of subscribers) subscriber.close();
  }
}

/** Reads the status at its share of the rate. Resolves with how long each answer took, in milliseconds. */
async function readStatus(port: number, untilMs: number): Promise<number[]> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  const took: number[] = [];
  const buffer = new Uint8Array(256 * 1024);
  for (let dueMs = performance.now(); dueMs < untilMs; dueMs += 1_000 * READERS / PER_SECOND) {
    const earlyMs = dueMs - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    // A late reader skips requests, so that it measures the agent and not its own queue.
    else dueMs = performance.now();
    const startedMs = performance.now();
    await connection.write(head("/api/v1/status"));
    for (let [bytes, whole] = [0, Infinity]; bytes < whole;) {
      const count = await connection.read(buffer.subarray(bytes));
      if (count === null) throw new Error("the agent has closed the connection");
      bytes += count;
      if (whole < Infinity) continue;
      const text = decoder.decode(buffer.subarray(0, bytes));
      const [, length] = /content-length: (\d+)/i.exec(text) ?? [];
      const end = text.indexOf("\r\n\r\n");
      if (end !== -1) whole = end + 4 + Number(length);
    }
    took.push(performance.now() - startedMs);
  }
  return took;
}

/** Reads what comes, and calls `ended` at the end of the connection. */
async function drain(connection: Deno.TcpConn, ended: () => void): Promise<void> {
  const buffer = new Uint8Array(16_384);
  try {
    while (await connection.read(buffer) !== null);
  } catch {
    // It was closed on this side.
  }
  ended();
}

async function memoryOf(pid: number): Promise<number> {
  const [, kib] = /^VmRSS:\s+(\d+)/m.exec(await Deno.readTextFile(`/proc/${pid}/status`)) ?? [];
  return Math.round(Number(kib) / 1_024);
}
