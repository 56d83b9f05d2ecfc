/**
 * Runs commands in a guest: one connection for each, over a network card that the lab never cuts.
 * `image/root/opt/lab/shell` is the other end.
 *
 * @module
 */
import { connectTcp } from "../../../core/base/connect.ts";

const PORT = 2222;
/** The guest kills the command at its deadline; the response may take this much longer. */
const GRACE_MS = 4_000;

/** The result of a command. */
export interface Answer {
  status: number;
  out: string;
  err: string;
}

/** A command that did not end in time, for example because the disk under it is frozen. */
export class ShellTimeout extends Error {
  override name = "ShellTimeout";
}

/**
 * Runs a command of bash in the guest at `address`. `withinMs` is its deadline, at least 1 s counts. Throws {@linkcode
 * ShellTimeout} when even killing it does not end it, and an error of the runtime when the guest does not answer.
 */
export async function runIn(address: string, command: string, withinMs: number): Promise<Answer> {
  const signal = AbortSignal.timeout(withinMs + GRACE_MS);
  const connecting = connectTcp(address, PORT, signal);
  using connection = await connecting.catch((error) => {
    throw signal.aborted ? new ShellTimeout(`no shell at ${address} within ${withinMs + GRACE_MS} ms`) : error;
  });
  const close = () => {
    try {
      connection.close();
    } catch {
      // It is closed already.
    }
  };
  signal.addEventListener("abort", close, { once: true });
  try {
    const seconds = Math.max(1, Math.ceil(withinMs / 1_000));
    await writeAll(connection, new TextEncoder().encode(`${seconds}\n${command}\n`));
    await connection.closeWrite();
    return await readAnswer(connection);
  } catch (error) {
    if (signal.aborted) throw new ShellTimeout(`not done within ${withinMs + GRACE_MS} ms: ${command}`);
    throw new Error(`the guest at ${address} is gone (${(error as Error).message}): ${command}`);
  } finally {
    signal.removeEventListener("abort", close);
  }
}

async function writeAll(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let written = 0; written < bytes.length;) written += await connection.write(bytes.subarray(written));
}

/** Reads up to the third NUL, because a background process may hold the connection open. */
async function readAnswer(connection: Deno.Conn): Promise<Answer> {
  const decoder = new TextDecoder();
  const buffer = new Uint8Array(65_536);
  let text = "";
  while (true) {
    const read = await connection.read(buffer);
    if (read === null) throw new Error("the answer ended early");
    text += decoder.decode(buffer.subarray(0, read), { stream: true });
    if (!text.endsWith("\0")) continue;
    const [out = "", status = "", err, end] = text.split("\0");
    if (end !== undefined) return { status: Number(status), out, err: err! };
  }
}
