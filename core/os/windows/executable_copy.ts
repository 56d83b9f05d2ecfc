import { join } from "node:path";
import { rename } from "../../base/held_files.ts";

/**
 * Copies the running executable into `directory`, under a name that begins with `name`, and returns the path. Removes
 * the copies of other versions, unless they are still running. A hard link would keep an update from replacing the
 * original.
 */
export async function copyExecutable(directory: string, name: string): Promise<string> {
  const { size, mtime } = await Deno.stat(Deno.execPath());
  const wanted = `${name}-${size.toString(36)}-${mtime?.getTime().toString(36)}.exe`;
  const present = (await Array.fromAsync(Deno.readDir(directory))).map((entry) => entry.name);
  for (const other of present.filter((one) => one.startsWith(`${name}-`) && one !== wanted)) {
    await Deno.remove(join(directory, other)).catch(() => {});
  }
  const path = join(directory, wanted);
  if (present.includes(wanted)) return path;
  await Deno.copyFile(Deno.execPath(), `${path}.new`);
  {
    // A partially written file would keep every later agent from starting.
    using copy = await Deno.open(`${path}.new`, { write: true });
    await copy.sync();
  }
  await rename(`${path}.new`, path);
  return path;
}
