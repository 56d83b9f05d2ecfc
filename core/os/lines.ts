import { onAbort } from "../base/callbacks.ts";

/** Yields the lines of a stream, without line endings. Ends silently if the stream breaks or `signal` aborts. */
export async function* linesOf(
  stream: ReadableStream<Uint8Array>,
  signal: AbortSignal = new AbortController().signal,
): AsyncGenerator<string, undefined> {
  const [reader, decoder] = [stream.getReader(), new TextDecoder()];
  const off = onAbort("the end of a pipe", signal, () => void reader.cancel().catch(() => {}));
  let rest = "";
  try {
    for (let next; !(next = await reader.read()).done;) {
      const lines = (rest + decoder.decode(next.value, { stream: true })).split(/\r?\n/);
      rest = lines.pop()!;
      yield* lines;
    }
  } catch {
    // Its writer is gone.
  } finally {
    off();
  }
}
