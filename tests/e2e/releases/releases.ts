/**
 * The releases of Baton, and their executables, which are built from the history of this repository.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { BUILD_MS, builtOnce } from "../../kit/cache.ts";
import { run } from "../../kit/commands.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** A release: its name, its commit, and the options with which that commit builds for Linux from the registries. */
export interface Release {
  readonly name: string;
  readonly commit: string;
  readonly build: readonly string[];
}

export const PREVIEW: Release = { name: "preview", commit: "32fdd5a", build: ["--runtime", "npm"] };
export const FIRST: Release = {
  name: "0.1.0",
  commit: "1ca70a40",
  build: ["--runtime", "registry", "--target", "linux-x64"],
};
export const SECOND: Release = { ...FIRST, name: "0.2.0", commit: "9929d76f" };
export const THIRD: Release = { ...FIRST, name: "0.3.0", commit: "df2c0bb6" };
export const FOURTH: Release = { ...FIRST, name: "0.4.0", commit: "4d62993d" };
export const LATEST: Release = FOURTH;

/** All releases, the oldest first. */
export const RELEASES: readonly Release[] = [PREVIEW, FIRST, SECOND, THIRD, FOURTH];

/** Returns whether a release is `first` or a later one. */
export function isSince(release: Release, first: Release): boolean {
  return RELEASES.indexOf(release) >= RELEASES.indexOf(first);
}

/** Writes the source of a release into a directory. A shallow clone does not have it. */
export async function unpack(release: Release, directory: string): Promise<void> {
  const archive = join(directory, "source.tar");
  await run(["git", "-C", ROOT, "archive", "--output", archive, release.commit]);
  await run(["tar", "-xf", archive, "-C", directory]);
  await Deno.remove(archive);
}

/** Returns the path of the executable of a release. A machine builds it once. */
export function executableOf(release: Release): Promise<string> {
  return built(release, `baton-${release.commit}`, release.build, "baton-linux-x64");
}

/** Returns the path of a release's executable for Windows. A machine builds it once. */
export function windowsExecutableOf(release: Release): Promise<string> {
  const options = ["--runtime", "registry", "--target", "windows-x64"];
  return built(release, `baton-${release.commit}.exe`, options, "baton-windows-x64.exe");
}

function built(release: Release, name: string, options: readonly string[], result: string): Promise<string> {
  return builtOnce(name, async (directory) => {
    await unpack(release, directory);
    const task = ["task", "--cwd", directory, "--config", join(directory, "deno.json"), "build", ...options];
    await run([Deno.execPath(), ...task], undefined, BUILD_MS);
    return join(directory, "dist", result);
  });
}
