import { Buffer } from "node:buffer";

/** Sends a short request, and reads until one of `ends` matches. Throws at the end of the connection or of the time. */
export async function ask(
  connection: Deno.Conn,
  request: Uint8Array,
  ends: readonly RegExp[],
  withinMs: number,
): Promise<string> {
  const deadline = setTimeout(() => connection[Symbol.dispose](), withinMs);
  try {
    await connection.write(request);
    const buffer = Buffer.alloc(4_096);
    let answer = "";
    while (!ends.some((end) => end.test(answer))) {
      const read = await connection.read(buffer);
      if (read === null) throw new Error("the connection has ended");
      answer += buffer.toString("latin1", 0, read);
    }
    return answer;
  } finally {
    clearTimeout(deadline);
  }
}
