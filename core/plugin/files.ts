import { defined } from "../base/defined.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { FileFacts, FilesHelper } from "./helpers.ts";
import { rename } from "../base/held_files.ts";
import { writePrivate } from "../base/private_files.ts";

/** The maximum size of a file that a plugin can read. */
const MAX_READ_BYTES = 1024 * 1024;

/**
 * Returns the file functions of a plugin's context. They throw an uncertain {@linkcode Fault} for a file that is not
 * allowed or can't be used.
 */
export function filesOf(signal: AbortSignal): FilesHelper {
  return {
    stat: (path) => attempt(signal, path, () => factsOf(path)),
    read: (path) => attempt(signal, path, () => readText(path, signal)),
    write: async (path, text) => {
      await attempt(signal, path, () => replaceFile(path, text, signal));
    },
  };
}

/** Replaces a file atomically, by writing a temporary file next to it and renaming that. */
export async function replaceFile(path: string, text: string, signal?: AbortSignal): Promise<null> {
  const temporary = `${path}.${crypto.randomUUID().slice(0, 8)}.new`;
  try {
    // A drop-in may not call the Windows API. It writes only to the state directory, whose ACL its files inherit.
    const restricts = Deno.build.os === "windows" && Deno.permissions.querySync({ name: "ffi" }).state === "granted";
    if (restricts) await writePrivate(temporary, text, { synced: false });
    else await Deno.writeTextFile(temporary, text, { mode: 0o600, ...defined({ signal }) });
    await rename(temporary, path, signal);
  } catch (error) {
    await Deno.remove(temporary).catch(() => {});
    throw error;
  }
  return null;
}

async function factsOf(path: string): Promise<FileFacts> {
  const { isFile, isDirectory, size, mtime } = await Deno.stat(path);
  return { kind: isFile ? "file" : isDirectory ? "folder" : "other", size, modifiedMs: mtime?.getTime() ?? 0 };
}

async function readText(path: string, signal: AbortSignal): Promise<string> {
  const { isFile, size } = await Deno.stat(path);
  // A pipe or a device may never end, and reports a size of 0.
  if (!isFile) throw new Error("it is not a regular file");
  if (size > MAX_READ_BYTES) {
    throw new RangeError(`its size of ${size} bytes exceeds the limit of ${MAX_READ_BYTES} bytes`);
  }
  return await Deno.readTextFile(path, { signal });
}

async function attempt<T>(signal: AbortSignal, path: string, work: () => Promise<T>): Promise<T | null> {
  signal.throwIfAborted();
  try {
    return await work();
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    if (error instanceof Deno.errors.NotFound) return null;
    throw fileFault(path, error);
  }
}

function fileFault(path: string, error: unknown): Fault {
  const details = { uncertain: true, cause: error };
  if (error instanceof Deno.errors.NotCapable) {
    return new Fault(FAULT_CODES.internal, `the drop-in plugin is not allowed to access ${path}`, {
      ...details,
      symptom: "not-allowed",
      remedy: `allow reading in cluster.yaml: plugins: { TYPE: { allow: { read: [${JSON.stringify(path)}] } } }; the ` +
        "plugin can write only to its own directory",
    });
  }
  const message = error instanceof Error ? error.message : String(error);
  return new Fault(FAULT_CODES.internal, `${path} can't be accessed: ${message}`, {
    ...details,
    symptom: "file-unusable",
    remedy: error instanceof RangeError ? "use a smaller file" : "check the file's type and permissions",
  });
}
