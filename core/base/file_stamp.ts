/** A file is read at least this often, in milliseconds, because its folder or its rights on Windows may change too. */
const READ_MS = 30_000;
/** A file that is younger may change again without a new time, in milliseconds. */
const SETTLED_MS = 3_000;

/** Returns a function that says with one look whether a watched file has to be read again. */
export function changeDetector(path: string): () => Promise<boolean> {
  let known: string | undefined;
  let readMs = -Infinity;
  return async () => {
    const info = await Deno.stat(path).catch(() => undefined);
    const timeMs = Math.max(info?.mtime?.getTime() ?? 0, info?.ctime?.getTime() ?? 0);
    const stamp = [info?.ino, info?.size, info?.mode, info?.uid, timeMs].join();
    if (stamp === known && performance.now() - readMs < READ_MS) return false;
    known = Date.now() - timeMs < SETTLED_MS ? undefined : stamp;
    readMs = performance.now();
    return true;
  };
}
