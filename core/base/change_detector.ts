/** A file is reread at least this often, because its directory or its Windows ACL may change unnoticed. */
const REREAD_INTERVAL_MS = 30_000;
/** A file that was modified this recently may change again without getting a new timestamp. */
const TIMESTAMP_MARGIN_MS = 3_000;

/** Returns a function that decides with one `stat` call whether a watched file must be reread. */
export function changeDetector(path: string): () => Promise<boolean> {
  let lastStamp: string | undefined;
  let readMs = -Infinity;
  return async () => {
    const info = await Deno.stat(path).catch(() => undefined);
    const timeMs = Math.max(info?.mtime?.getTime() ?? 0, info?.ctime?.getTime() ?? 0);
    const stamp = [info?.ino, info?.size, info?.mode, info?.uid, timeMs].join();
    if (stamp === lastStamp && performance.now() - readMs < REREAD_INTERVAL_MS) return false;
    lastStamp = Date.now() - timeMs < TIMESTAMP_MARGIN_MS ? undefined : stamp;
    readMs = performance.now();
    return true;
  };
}
