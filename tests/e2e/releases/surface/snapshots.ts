/**
 * The snapshots of the public surface, one for each release. As a command it writes one:
 *
 *     deno run -A tests/e2e/releases/surface/snapshots.ts NAME
 *
 * A release that `releases.ts` lists is read from its commit. Any other name, for the next release, gets this tree.
 *
 * @module
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { RELEASES, unpack } from "../releases.ts";
import { Surface } from "./lines.ts";
import { inDirectory } from "../../../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const READER = fileURLToPath(new URL("read.ts", import.meta.url));
const READ_MS = 300_000;

const fileOf = (name: string) => new URL(`${name}.txt`, import.meta.url);

/** Returns the surface that a release had. */
export async function snapshotOf(name: string): Promise<Surface> {
  return Surface.parse(await Deno.readTextFile(fileOf(name)));
}

/** Returns the surface of a source tree. */
export async function surfaceOf(root = ROOT): Promise<Surface> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", "--config", join(root, "deno.json"), READER, root],
    // The mock machine is a directory below the temporary one in which the reader works.
    env: { AWS_EC2_METADATA_DISABLED: "true", BATON_SANDBOX: "machine" },
    signal: AbortSignal.timeout(READ_MS),
  }).output();
  if (!success) throw new Error(`the surface of ${root} can't be read: ${new TextDecoder().decode(stderr)}`);
  return Surface.parse(new TextDecoder().decode(stdout));
}

if (import.meta.main) {
  const [name = ""] = Deno.args;
  if (Deno.args.length !== 1 || !/^\w[\w.-]*$/.test(name)) {
    console.error("give the name of one release, such as 0.2.0");
    Deno.exit(2);
  }
  const release = RELEASES.find((release) => release.name === name);
  await inDirectory(async (directory) => {
    if (release) await unpack(release, directory);
    await Deno.writeTextFile(fileOf(name), String(await surfaceOf(release && directory)));
  });
}
