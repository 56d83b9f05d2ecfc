/** Builds the programs that the Windows servers of the matrix run. */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { BUILD_MS, builtOnce } from "../../../kit/cache.ts";
import { run } from "../../../kit/commands.ts";
import { inRoot, wineRoot } from "../../windows/lab/root.ts";
import { CC } from "../../windows/lab/windows.ts";

const BUILD = fileURLToPath(new URL("../../../../packaging/build.ts", import.meta.url));

/** Returns the path of the executable of a C file in this directory. A machine builds each version once. */
export async function compiled(name: string): Promise<string> {
  const [root, source] = [await wineRoot(), await Deno.readTextFile(new URL(`${name}.c`, import.meta.url))];
  const hash = createHash("sha256").update(source).digest("hex").slice(0, 16);
  return await builtOnce(`${name}-${hash}.exe`, async (directory) => {
    const path = join(directory, `${name}.exe`);
    await run(
      inRoot(root, [directory], [CC, "-std=gnu23", "-s", "-o", path, "-x", "c", "-", "-lws2_32"]),
      source,
      BUILD_MS,
    );
    return path;
  });
}

/** Builds Baton for Windows, and returns its path. `parts` removes it. */
export async function buildForWindows(parts: AsyncDisposableStack): Promise<string> {
  const out = await Deno.makeTempDir({ prefix: "baton-built-" });
  parts.defer(() => Deno.remove(out, { recursive: true }));
  const options = ["--runtime=registry", "--target=windows-x64", `--out=${out}`];
  await run([Deno.execPath(), "run", "-A", BUILD, ...options], undefined, BUILD_MS);
  return join(out, "baton-windows-x64.exe");
}
