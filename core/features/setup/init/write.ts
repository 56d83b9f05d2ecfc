/**
 * Writes the `cluster.yaml` and the key of a new cluster to disk. The configuration is written only if it is valid, the
 * key is readable only by its owner, and existing files are never overwritten.
 *
 * @module
 */
import { dirname, join, relative } from "node:path";
import { newKey } from "../../../agent/keys/key.ts";
import type { ClusterConfig } from "../../../config/config.ts";
import { FAULT_CODES } from "../../../base/fault.ts";
import { WorkError } from "../../../cli/command.ts";
import { writePrivate } from "../../../base/private_files.ts";

/** The written files. */
export interface Written {
  file: string;
  key: string;
  /** True when an existing key was kept. */
  keptKey: boolean;
  config: ClusterConfig;
}

/** Throws a {@linkcode WorkError} when a file already exists at `path`. */
export async function refuseExisting(path: string): Promise<void> {
  const there = await Deno.lstat(path).then(() => true, (error) => {
    if (error instanceof Deno.errors.NotFound) return false;
    throw new WorkError(`${path} can't be inspected: ${(error as Error).message}`, FAULT_CODES.output);
  });
  if (there) {
    throw new WorkError(
      `${path} already exists; specify another file with --out, or remove the existing file`,
      FAULT_CODES.output,
    );
  }
}

/**
 * Writes the configuration and, unless one exists, the key. With `secret`, the configuration is also readable only by
 * its owner.
 */
export async function writeCluster(
  path: string,
  text: string,
  load: (path: string) => Promise<ClusterConfig>,
  secret = false,
): Promise<Written> {
  const tempPath = `${path}.${crypto.randomUUID().slice(0, 8)}.trial`;
  try {
    await (secret ? writePrivate : Deno.writeTextFile)(tempPath, text, { createNew: true }).catch((error) =>
      notWritten(path, error)
    );
    const config = await load(tempPath);
    const key = join(dirname(path), relative(dirname(path), config.keyFile));
    const keptKey = await writeKey(key);
    // Unlike a rename, a link fails when a file has appeared there meanwhile.
    await Deno.link(tempPath, path);
    return { file: path, key, keptKey, config };
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) {
      throw new WorkError(`${path} already exists; specify another file with --out`, FAULT_CODES.output);
    }
    throw error;
  } finally {
    await Deno.remove(tempPath).catch(() => {});
  }
}

async function writeKey(path: string): Promise<boolean> {
  try {
    await writePrivate(path, `${newKey()}\n`, { createNew: true });
    return false;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return true;
    return notWritten(path, error as Error);
  }
}

function notWritten(path: string, { message }: Error): never {
  throw new WorkError(
    `${path} can't be written (${message}); create its directory, or specify another file with --out`,
    FAULT_CODES.output,
  );
}
