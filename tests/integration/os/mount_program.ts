/**
 * Run by `mount_namespace_test.ts` in its own mount namespace, with a directory as its argument. Prints its
 * observations. The file system `silent` in that directory never responds.
 */
import { join } from "node:path";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { LinuxVolumes } from "../../../core/os/linux/volumes.ts";
import { activateContext, createContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import monitor from "../../../plugins/filesystem/monitor.ts";
import { mountMute } from "./mute_file_system.ts";
import resource, { type FilesystemOptions } from "../../../plugins/filesystem/resource.ts";
import { until } from "../../kit/wait.ts";

const [directory = ""] = Deno.args;
const signal = AbortSignal.timeout(60_000);
/** A simulated machine with real file systems. */
const os = Object.assign(new SimulatedOs(directory), { volumes: new LinuxVolumes() });
const said: string[] = [];
/** Aborts with the first warning. */
const warned = new AbortController();
const OPTIONS: FilesystemOptions & { answer: number } = {
  device: "tmpfs",
  path: join(directory, "a b[1]"),
  fsType: "tmpfs",
  mountOptions: ["size=16m"],
  fsck: "none",
  patience: 0,
  answer: 500,
};

function warn(text: string): void {
  said.push(text.replaceAll(directory, ""));
  warned.abort();
}

type Choice = Partial<typeof OPTIONS>;
const context = (options: Choice, until = signal) =>
  createContext({
    options: { ...OPTIONS, ...options },
    name: "data1",
    server: "server1",
    signal: until,
    log: { debug() {}, info() {}, warn },
    os,
    ec2: () => Promise.reject(new Error("no cloud is needed")),
    imds: {} as never,
  });
const activate = (options: Choice = {}) => resource.activate(activateContext(context(options), "start", 1));
const deactivate = (options: Choice = {}, reason: DeactivationReason = "stop", until = signal) =>
  resource.deactivate(deactivateContext(context(options, until), reason));
const isMounted = async (path = OPTIONS.path) => (await os.volumes.mounts(signal)).some((mount) => mount.path === path);
const check = async (options: Choice = {}) => {
  const { status, symptom } = await monitor.check(context(options));
  return symptom ?? status;
};
const observed: Record<string, unknown> = {};

/** Starts a program with the working directory `cwd`, and waits until it runs. */
async function startIn(cwd: string, ...command: [string, ...string[]]): Promise<Deno.ChildProcess> {
  const [program, ...args] = command;
  const child = new Deno.Command(program, { args, cwd, stdin: "null", stdout: "piped" }).spawn();
  const reader = child.stdout.getReader();
  await reader.read();
  reader.releaseLock();
  return child;
}

// Whatever is mounted here, the services of the machine would not see it.
const linux = Object.assign(Object.create(os) as typeof os, { name: "linux" });
const preflightContext = { ...context({}), os: linux, everywhere: new Map(), thorough: false };
const inspect = () => Promise.reject(new Error("no cloud is needed"));
observed.preflight = (await resource.preflight!({ ...preflightContext, inspect })).map(({ message }) =>
  message.split(":")[0]
);

observed.before = await check();
await activate();
await activate();
observed.mounted = await isMounted() && await check();
await Deno.writeTextFile(join(OPTIONS.path, "file"), "text");

// Three processes: one has its working directory in the file system, one has only mapped a library from it, and one has
// its own file system at the same path in another namespace.
const maps = await Deno.readTextFile("/proc/self/maps");
const libc = /\S+\/libc\.so\.6$/m.exec(maps)![0];
await Deno.copyFile(libc, join(OPTIONS.path, "libc.so.6"));
const reader = await startIn("/", "env", `LD_LIBRARY_PATH=${OPTIONS.path}`, "sh", "-c", "echo; exec sleep 60");
const guest = await startIn(OPTIONS.path, "sh", "-c", "echo; exec sleep 60");
const other = 'mount -t tmpfs other "$0" && cd "$0" && echo && exec sleep 60';
const unrelated = await startIn("/", "unshare", "-m", "sh", "-c", other, OPTIONS.path);
observed.users = (await os.volumes.users(OPTIONS.path, signal)).map((user) =>
  user.replace(String(guest.pid), "guest").replace(String(reader.pid), "reader")
);
await deactivate({ patience: 60_000 }, "stop", warned.signal).catch((error) => {
  observed.refused = error.symptom;
});
observed.still = await isMounted();
await deactivate();
observed.gone = !await isMounted();
observed.guestSignal = (await guest.status).signal;
observed.strangerLives = await Promise.race([
  unrelated.status.then(() => false),
  new Promise((r) => setTimeout(r, 50, true)),
]);
observed.readerSignal = (await reader.status).signal;
await reader.stdout.cancel();
unrelated.kill("SIGKILL");
await unrelated.status;
await unrelated.stdout.cancel();
await guest.stdout.cancel();
await deactivate({}, "sweep");

// The dead man's switch.
await activate();
for (const [program, ...args] of (await resource.stopPlan!(context({}))).stop!) {
  await new Deno.Command(program, { args, stderr: "null" }).output();
}
observed.goneBySwitch = !await isMounted();

// If the group attaches the disk, the switch does not know it when it is armed, but must still free it from containers.
const attachedLater = join(directory, "brought");
await Deno.mkdir(attachedLater);
await os.exec(["mount", "-t", "tmpfs", "/dev/brought", attachedLater], { signal });
const guarded = await startIn("/", "unshare", "-m", "sh", "-c", "echo; exec sleep 20");
await os.exec(os.volumes.unmountCommand(attachedLater), { signal });
observed.freedBySwitch = [await isMounted(attachedLater), (await guarded.status).signal];
await guarded.stdout.cancel();

// A container keeps its copy of a mount. No container is reported while this process has the file system mounted too.
await activate();
const { number } = (await os.volumes.mounts(signal)).findLast(({ path }) => path === OPTIONS.path)!;
const container = await startIn("/", "unshare", "-m", "sh", "-c", "echo; exec sleep 60");
const copies = async () =>
  (await os.volumes.copies({ name: "/dev/none", number }, signal)).map((one) =>
    one.replace(String(container.pid), "container")
  );
const seen: Record<string, string[]> = { none: await copies() };
await deactivate();
seen.left = await copies();
for (const command of os.volumes.endCopiesCommands({ name: "/dev/none", number }, "force")) {
  await context({}).exec(command);
}
await container.status;
await container.stdout.cancel();
// Any user can give a file system a name that looks like a device number.
const lookalike = await startIn("/", "unshare", "-m", "sh", "-c", other.replace("other", "0:0"), OPTIONS.path);
seen.spared = await os.volumes.copies({ name: "/dev/none", number: "0:0" }, signal);
lookalike.kill("SIGKILL");
await lookalike.status;
await lookalike.stdout.cancel();
observed.copies = seen;

// A bind mount is not a disk of its own.
const bound = { device: "/usr", fsType: "none", mountOptions: ["bind"], path: join(directory, "bound") };
await activate(bound);
observed.bound = await check(bound);
await deactivate(bound);
observed.unbound = !await isMounted(bound.path);

// A file system that hangs blocks nothing, and is unmounted by force in the end.
const silent = { device: "hang", fsType: "fuse", path: join(directory, "silent") };
const startedAt = performance.now();
observed.silent = await check(silent);
observed.soon = performance.now() - startedAt < 5_000;
await deactivate(silent, "emergency-stop", AbortSignal.timeout(500)).catch(() => observed.hangs = true);
await deactivate(silent);
observed.silentGone = !await isMounted(silent.path);

// A process that accesses this one can't even be killed. One process is left behind, not one for each check.
const mute = { device: "mute", fsType: "fuse", path: join(directory, "mute") };
await Deno.mkdir(mute.path);
const end = await mountMute(mute.path);
const asking = async () => {
  const { stdout } = await os.exec(["pgrep", "-fc", `stat -f -- ${mute.path}`], { signal });
  return Number(stdout);
};
observed.mute = [await check(mute), await asking(), await check(mute), await asking()];
// An aborted mount may still succeed, so no other server may get the disk until its outcome is certain.
const late = { device: join(mute.path, "disk"), path: join(directory, "late"), options: ["bind"] };
const unsure = () => os.volumes.copies({ name: late.device, number: "none" }, signal);
observed.late = [await os.volumes.mount(late, AbortSignal.timeout(500)).catch(() => "given up"), await unsure()];
for (const command of (await resource.stopPlan!(context(mute))).kill!) await context(mute).exec(command);
await end();
await deactivate(mute, "emergency-stop");
observed.muteGone = [await isMounted(mute.path), await asking()];
await until("no mount is in doubt", async () => (await unsure()).length === 0);

// The table of mounts has no symbolic links, so the file system would not be found again.
await Deno.symlink("bound", join(directory, "link"));
const linked = { path: join(directory, "link") };
observed.linked = [
  await activate(linked).catch((error) => error.message.replaceAll(directory, "")),
  await isMounted(bound.path),
];

await Deno.stdout.write(new TextEncoder().encode(JSON.stringify({ ...observed, said })));
