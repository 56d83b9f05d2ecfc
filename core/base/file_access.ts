/**
 * Keeps a frozen or hung disk from halting the agent. {@linkcode guardFileAccess} replaces the runtime's asynchronous
 * file functions for the whole process, so that no caller has to remember their two hazards:
 *
 * - **They share 32 threads** with name resolution, encryption, the log and reads of `/proc`. An operation that hangs
 *   keeps its thread after its caller has timed out, so any periodic one would soon take them all. Here it waits for
 *   its turn without a thread. The writes of each directory have their own turns, so that a hung data disk does not
 *   delay a vote. So do the reads of each path: a frozen file system still serves them, and a dead mount point has
 *   healthy neighbours.
 * - **Deno 2.7.14 opens files on the calling thread**, in `open`, `readFile`, `writeFile` and their text variants.
 *   Deno 2.9.6 does not. On the older runtime, another thread first does the part that needs the disk.
 *
 * Both runtimes run synchronous calls, and the writes of `node:fs/promises`, on the calling thread. A project rule
 * keeps such writes out of the agent (`tests/unit/architecture_rules.ts`).
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";

type Path = string | URL;
type Access = "read" | "write";

/** The threads that the reads of one path, the writes of one directory, and all disks together may occupy. */
const THREADS = { read: 2, write: 4, all: 24 };
/** These paths need no disk. Self-fencing uses them, and must never wait for a turn. */
const IN_MEMORY = /^\/(?:proc|sys|dev(?!\/shm)|run)(?:\/|$)/;

const READS = ["stat", "lstat", "realPath", "readLink", "readFile", "readTextFile"] as const;
const WRITES = ["writeFile", "writeTextFile", "mkdir", "remove", "rename", "chmod", "chown", "truncate"] as const;
/** These write to their second argument. */
const COPIES = ["copyFile", "link", "symlink"] as const;
const FILE_METHODS = ["read", "write", "truncate", "sync", "syncData"] as const;

/** Limits how many operations run at once. The others wait in order. */
class Turns {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(private readonly limit: number, private readonly onIdle?: () => void) {}

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running < this.limit) this.#running += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else if (--this.#running === 0) this.onIdle?.();
    }
  }
}

const allDisks = new Turns(THREADS.all);
const places = new Map<string, Turns>();
let isGuarded = false;

/** Installs the protection for the rest of this process's life. */
export function guardFileAccess(): void {
  if (isGuarded) return;
  isGuarded = true;
  if (Deno.build.os === "linux" && /^2\.[0-8]\./.test(Deno.version.deno)) openOnOtherThreads();
  for (const name of READS) takeTurns(Deno, name, "read", ([path]) => path!);
  for (const name of WRITES) takeTurns(Deno, name, "write", ([path]) => path!);
  for (const name of COPIES) takeTurns(Deno, name, "write", ([, path]) => path!);
  const { open, readDir } = Deno;
  Deno.open = async (path, options) => {
    const access = options?.write || options?.append ? "write" : "read";
    const file = await inTurn(path, access, () => open(path, options));
    for (const name of FILE_METHODS) takeTurns(file, name, access, () => path);
    return file;
  };
  Deno.readDir = async function* (path) {
    yield* await inTurn(path, "read", () => Array.fromAsync(readDir(path)));
  };
}

function takeTurns<T extends object>(owner: T, name: keyof T, access: Access, pathOf: (args: Path[]) => Path): void {
  const original = owner[name] as (...args: Path[]) => Promise<unknown>;
  Object.assign(owner, {
    [name]: (...args: Path[]) => inTurn(pathOf(args), access, () => original.apply(owner, args)),
  });
}

async function inTurn<T>(path: Path, access: Access, work: () => Promise<T>): Promise<T> {
  if (!isOnDisk(path)) return await work();
  const key = `${access} ${access === "read" ? textOf(path) : dirname(textOf(path))}`;
  const turns = places.get(key) ?? new Turns(THREADS[access], () => places.delete(key));
  places.set(key, turns);
  return await turns.run(() => allDisks.run(work));
}

function textOf(path: Path): string {
  return typeof path === "string" ? path : fileURLToPath(path);
}

function isOnDisk(path: Path): boolean {
  return !IN_MEMORY.test(resolve(textOf(path)));
}

const LIBC = {
  open: { parameters: ["buffer", "i32", "u32"], result: "i32", nonblocking: true },
  close: { parameters: ["i32"], result: "i32", nonblocking: true },
} as const;
/** The flags of open(2), which are the same on x86-64 and ARM64. */
const [O_WRONLY, O_CREAT, O_EXCL, O_TRUNC, O_CLOEXEC] = [0o1, 0o100, 0o200, 0o1000, 0o2000000];

/** Leaves the calling thread only opens that the kernel answers from memory. */
function openOnOtherThreads(): void {
  const { open, stat, chmod, readFile, readTextFile, writeFile } = Deno;
  const libc = Deno.dlopen("libc.so.6", LIBC).symbols;
  // A `stat` brings the directory entries and the inode into the cache.
  const afterLookup = <O, T>(read: (path: Path, options?: O) => Promise<T>) => async (path: Path, options?: O) => {
    if (isOnDisk(path)) await stat(path).catch(() => {});
    return await read(path, options);
  };
  const openFile: typeof open = async (path, options) => {
    const { read = false, write, append = false, create, createNew, truncate, mode = 0o666 } = options ?? {};
    if (!(write || append) || !isOnDisk(path) || textOf(path).includes("\0")) return afterLookup(open)(path, options);
    const flags = O_WRONLY | O_CLOEXEC | (createNew ? O_CREAT | O_EXCL : create ? O_CREAT : 0) |
      (truncate ? O_TRUNC : 0);
    const fd = await libc.open(new TextEncoder().encode(`${textOf(path)}\0`), flags, mode);
    // The other thread's errno is lost. The disk has just answered, so the runtime repeats the call to get the error.
    if (fd < 0) return await open(path, options);
    try {
      return await open(`/proc/self/fd/${fd}`, { read, write: true, append });
    } finally {
      await libc.close(fd);
    }
  };
  const writeBytes: typeof writeFile = async (path, data, options = {}) => {
    if (!isOnDisk(path)) return await writeFile(path, data, options);
    const { signal, ...rest } = options;
    signal?.throwIfAborted();
    using file = await openFile(path, { create: true, write: true, truncate: !rest.append, ...rest });
    if (rest.mode !== undefined) await chmod(path, rest.mode);
    for await (const bytes of data instanceof ReadableStream ? data : [data]) {
      signal?.throwIfAborted();
      for (let written = 0; written < bytes.length;) written += await file.write(bytes.subarray(written));
    }
  };
  Deno.open = openFile;
  Deno.readFile = afterLookup(readFile);
  Deno.readTextFile = afterLookup(readTextFile);
  Deno.writeFile = writeBytes;
  Deno.writeTextFile = (path, text, options) => {
    const data = typeof text === "string" ? new TextEncoder().encode(text) : text.pipeThrough(new TextEncoderStream());
    return writeBytes(path, data, options);
  };
}
