/**
 * Builds a Debian root directory with Wine 10, and runs commands in it. Debian 12 has Wine 8, which lacks memory calls
 * that V8 needs.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { bootstrap, BUILD_MS, builtOnce } from "../../../kit/cache.ts";
import { run } from "../../../kit/commands.ts";

const SUITE = "trixie";
const PACKAGES = ["wine64", "wine", "iproute2", "procps", "tini", "gcc-mingw-w64-x86-64-win32"];

/** The Wine prefix of a freshly installed Windows. Each test has a copy. */
export const PREFIX = "/opt/prefix";
/** An empty directory that only root can change. Windows knows it by the same path, on the drive `Z:`. */
export const WORK = "/srv";
/** The last line of a test file whose Wine has crashed. */
export const WINE_CRASHED = "the server of Wine has crashed";
/** Keeps Wine from printing notes, and from looking for .NET, a browser and a desktop. */
export const QUIET = { WINEDEBUG: "-all", WINEDLLOVERRIDES: "mscoree,mshtml,winemenubuilder.exe=", LANG: "C.UTF-8" };

/** Its arguments: the root, directories that appear there under the same path, `--`, and a command. */
const ENTER = `set -e
root=$1
shift
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/tmp"
for folder in ${WORK} /var/lib; do mount -t tmpfs -o mode=755 tmpfs "$root$folder"; done
# Wine can't listen on a port in TIME_WAIT, as Windows can.
echo 0 >"$root/proc/sys/net/ipv4/tcp_max_tw_buckets"
while [ "$1" != -- ]; do
  mkdir -p "$root$1"
  mount --bind "$1" "$root$1"
  shift
done
chroot "$root" ip link set lo up
# With this variable, the Wine of Debian 13 frees an invalid pointer.
unset TMPDIR
exec chroot "$root" tini "$@"`;

/**
 * Returns the command line that runs `command` in the root, with a network, processes and a `/tmp` of its own. So
 * nothing is left when it ends.
 */
export function inRoot(
  root: string,
  directories: readonly string[],
  command: readonly string[],
): [string, ...string[]] {
  const own = ["--mount", "--net", "--pid", "--fork", "--kill-child"];
  return ["unshare", ...own, "sh", "-c", ENTER, "enter", root, ...directories, "--", ...command];
}

/** The SID of Wine's only account, and that of LocalSystem, in hex. */
const AS_SYSTEM = [`010500000000000515000000${"00".repeat(12)}e8030000`, "010100000000000512000000"] as const;

/** That account owns all files and runs the services too. Baton rightly wants a service's files to belong to the system. */
async function runAsSystem(server: string): Promise<void> {
  const bytes = Buffer.from(await Deno.readFile(server));
  const at = bytes.indexOf(AS_SYSTEM[0], 0, "hex");
  if (at < 0) throw new Error(`${server} does not have the SID of Wine's account`);
  bytes.write(AS_SYSTEM[1], at, "hex");
  await Deno.writeFile(server, bytes);
}

/** Returns the path of the root, and builds it when the cache doesn't have it. */
export function wineRoot(): Promise<string> {
  const install = ["sh", "-c", "wineboot --init && wineserver --wait"];
  const variables = Object.entries({ ...QUIET, WINEPREFIX: PREFIX }).map((pair) => pair.join("="));
  const recipe = createHash("sha256").update(JSON.stringify([SUITE, PACKAGES, install, variables, AS_SYSTEM])).digest(
    "hex",
  );
  return builtOnce(`wine-${recipe.slice(0, 16)}`, async (directory) => {
    const root = join(directory, "root");
    await bootstrap(SUITE, PACKAGES, root);
    await runAsSystem(join(root, "usr/lib/wine/wineserver64"));
    await run(inRoot(root, [], ["env", ...variables, ...install]), undefined, BUILD_MS);
    return root;
  });
}
