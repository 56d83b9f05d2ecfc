/**
 * The clients that keep a service at its connection limit. Each holds its connection and reads whatever comes, and new
 * ones take every place that becomes free.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";
import { ask } from "../../kit/ask.ts";
import { nowMs } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import type { Protocol } from "./protocols.ts";

/** More than any service of the labs admits. */
const MAX_CONNECTIONS = 600;
/** A client that waits longer was not admitted. */
const ADMISSION_MS = 2_000;
const RETRY_DELAY_MS = 100;

/** Fills the service, and keeps it full for `forMs`. Returns how many admitted clients were cut off. */
export async function crowd(address: string, protocol: Protocol, forMs: number): Promise<number> {
  const open = new Set<Deno.Conn>();
  const readers: Promise<unknown>[] = [];
  try {
    for (let untilMs = Infinity; nowMs() < untilMs;) {
      const connection = await admitted(address, protocol);
      if (connection) {
        open.add(connection);
        readers.push(readToEnd(connection).then(() => open.delete(connection)));
        if ((untilMs === Infinity ? readers.length : open.size) > MAX_CONNECTIONS) {
          throw new Error("the service has no limit");
        }
      } else {
        if (readers.length === 0) throw new Error("the service has admitted no client");
        untilMs = Math.min(untilMs, nowMs() + forMs);
        await sleep(RETRY_DELAY_MS);
      }
    }
    return readers.length - open.size;
  } finally {
    for (const connection of open) connection[Symbol.dispose]();
    await Promise.all(readers);
  }
}

async function admitted(address: string, { port, request, served, refused }: Protocol): Promise<Deno.Conn | undefined> {
  const connection = await connectTcp(address, port, AbortSignal.timeout(ADMISSION_MS)).catch(() => undefined);
  if (connection === undefined) return undefined;
  if (served.test(await ask(connection, request(0), [served, refused], ADMISSION_MS).catch(() => ""))) {
    return connection;
  }
  connection[Symbol.dispose]();
  return undefined;
}

async function readToEnd(connection: Deno.Conn): Promise<void> {
  const buffer = new Uint8Array(16_384);
  while (await connection.read(buffer).catch(() => null) !== null);
  connection[Symbol.dispose]();
}
