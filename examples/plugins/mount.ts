/**
 * A custom resource: mounts a file system on the group's active server. Baton's built-in type `filesystem` already
 * does this; the example shows how to write a resource type.
 *
 *     plugins:
 *       mount: { allow: { run: [mount, umount, findmnt] } }
 *     groups:
 *       db:
 *         resources:
 *           data1: { type: mount, device: /dev/nvme1n1, path: /var/lib/pgsql, fsType: xfs }
 */

interface Options {
  device: string;
  path: string;
  fsType: string;
  mountOptions: string[];
}

interface Context {
  options: Options;
  signal: AbortSignal;
  exec(command: [string, ...string[]]): Promise<{ status: number; stdout: string; stderr: string }>;
}

/**
 * Only exit status 1 of findmnt means that nothing is mounted; a missing or killed findmnt proves nothing. The path
 * is passed as `$0`, so the shell never interprets a value from `cluster.yaml` as code.
 */
const UNMOUNT = 'findmnt --mountpoint "$0" >/dev/null; [ $? = 1 ] && exit 0; exec umount "$0"';

export default {
  kind: "resource" as const,
  description: "Mounts a file system on the group's active server.",
  claims: [
    { what: "mount point", options: ["path"], within: "server" as const },
    { what: "block device", options: ["device"], within: "server" as const },
  ],
  options: {
    device: { type: "string" as const, required: true, description: "the block device, such as /dev/nvme1n1" },
    path: { type: "path" as const, required: true, description: "mount point; the directory must exist" },
    fsType: { type: "string" as const, required: true, description: "file system type, such as xfs" },
    mountOptions: { type: "strings" as const, default: ["defaults"], description: "mount options, such as noatime" },
  },
  defaults: { activateTimeoutMs: 60_000, deactivateTimeoutMs: 60_000, activateRetries: 0 },

  async activate(context: Context) {
    const { device, path, fsType, mountOptions } = context.options;
    const found = await mountedAt(context);
    if (found === device) return;
    if (found !== undefined) throw new Error(`${path} has ${found} mounted, not ${device}`);
    await run(context, ["mount", "-t", fsType, "-o", mountOptions.join(","), "--", device, path]);
  },

  async deactivate(context: Context) {
    const { device, path } = context.options;
    const found = await mountedAt(context);
    // Unmount only the configured device, never another file system at the same path.
    if (found === undefined || found !== device) return;
    await run(context, ["umount", "--", path]);
  },

  guard: ({ options }: Context) => Promise.resolve([["sh", "-c", UNMOUNT, options.path]] as [string, ...string[]][]),

  /**
   * Kills the processes that prevent the unmount. Without `-M`, if nothing is mounted at the path, fuser would kill
   * every process that uses the parent file system.
   */
  kill: ({ options }: Context) => Promise.resolve([["fuser", "-kmM", options.path]] as [string, ...string[]][]),
};

async function mountedAt(context: Context): Promise<string | undefined> {
  context.signal.throwIfAborted();
  const { status, stdout, stderr } = await context.exec([
    "findmnt",
    "--noheadings",
    "--first-only",
    "--output",
    "SOURCE",
    "--mountpoint",
    context.options.path,
  ]);
  if (status === 1) return undefined;
  if (status !== 0) throw new Error(`findmnt exited with status ${status}: ${stderr.trim().slice(0, 300)}`);
  return stdout.trim().split("\n")[0];
}

async function run(context: Context, command: [string, ...string[]]): Promise<void> {
  const { status, stderr } = await context.exec(command);
  if (status !== 0) throw new Error(`${command[0]} exited with status ${status}: ${stderr.trim().slice(0, 300)}`);
}
