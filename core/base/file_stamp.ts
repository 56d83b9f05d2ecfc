/** A file is reread at least this often, because its directory or its Windows ACL may change unnoticed. */
const READ_MS = 30_000;
/** A file that was modified this recently may change again without getting a new timestamp. */
const SETTLED_MS = 3_000;

/** Returns a function that decides with one `stat` call whether a watched file must be reread. */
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
