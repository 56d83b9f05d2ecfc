import assert from "node:assert/strict";
import { join } from "node:path";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { delay } from "../../../core/base/deadline.ts";
import type { Volumes } from "../../../core/os/volumes.ts";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { DeactivationReason, PreflightContext } from "../../../core/plugin/contract.ts";
import monitor from "../../../plugins/filesystem/monitor.ts";
import resource, { type FilesystemOptions } from "../../../plugins/filesystem/resource.ts";
import { happensWithin, until } from "../../kit/wait.ts";
import { createBench, type TestBench } from "../conformance/bench.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { resourceSuite } from "../conformance/resource_suite.ts";
import { rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const signal = new AbortController().signal;
const OPTIONS: FilesystemOptions = {
  device: "/dev/nvme1n1",
  path: "/srv/data",
  fsType: "xfs",
  mountOptions: ["noatime"],
  fsck: "none",
  patience: 0,
};
const PLAN = { device: "/dev/nvme1n1", path: "/srv/data", options: [] };
const WRITTEN = { device: "/dev/nvme1n1", path: "/srv/data" };

const activate = (bench: TestBench, options: Partial<FilesystemOptions> = {}) =>
  resource.activate(activateContext(bench.context({ ...OPTIONS, ...options }), "start", 1));
const deactivate = (
  bench: TestBench,
  reason: DeactivationReason = "stop",
  options: Partial<FilesystemOptions> = {},
  deadline = signal,
) => resource.deactivate(deactivateContext(bench.context({ ...OPTIONS, ...options }, { signal: deadline }), reason));

/** Starts a deactivation, and aborts it some time after the first warning. */
async function abortedDeactivation(
  bench: TestBench,
  reason: DeactivationReason,
  options: Partial<FilesystemOptions> = {},
) {
  const before = bench.warnings.length;
  const patience = new AbortController();
  const running = deactivate(bench, reason, options, patience.signal);
  running.catch(() => {});
  await happensWithin(10_000, () => bench.warnings.length > before);
  // Time for more attempts.
  await delay(300, signal);
  patience.abort();
  await running;
}

const mounted = async (bench: TestBench) => (await bench.os.volumes.mounts(signal)).map(({ path }) => path);

/** Writes a marker file that sets the state of a path on the simulated machine. */
async function setMarker(bench: TestBench, directory: string, name: string, text = ""): Promise<void> {
  await Deno.mkdir(join(bench.folder, directory), { recursive: true });
  await Deno.writeTextFile(join(bench.folder, directory, encodeURIComponent(name)), text);
}

resourceSuite("filesystem", resource, async () => {
  const bench = await createBench();
  const { volumes } = bench.os;
  return {
    options: WRITTEN,
    context: (options, both) => bench.context(options, both === undefined ? {} : { signal: both }),
    isActive: async () => (await mounted(bench)).includes("/srv/data"),
    crashHalfway: () => volumes.mount(PLAN, signal),
    hang: () =>
      void (volumes.mount = (_, both) =>
        new Promise((_, reject) => both.addEventListener("abort", () => reject(both.reason)))),
    localDeactivation: true,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

monitorSuite("filesystem", monitor, async () => {
  const bench = await createBench();
  const { volumes } = bench.os;
  await volumes.mount(PLAN, signal);
  return {
    options: WRITTEN,
    context: (options, both) => bench.context(options, both === undefined ? {} : { signal: both }),
    breakIt: () => volumes.unmount("/srv/data", signal),
    hideIt: () => void (volumes.mounts = () => Promise.reject(new Error("the table can't be read"))),
    hang: () => setMarker(bench, "silent", "/srv/data"),
    errorCode: FAULT_CODES.fileSystem,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

Deno.test("filesystem: a disk that does not answer in time is broken, not unknown", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "silent", "/srv/data");
  const context = bench.context({ ...OPTIONS, answer: 100 });
  const verdict = await monitor.check(context);
  assert.deepEqual([verdict.status, verdict.code, verdict.symptom], ["error", FAULT_CODES.fileSystem, "disk-failed"]);
  // The quick local probe reads only the mount table.
  assert.equal((await monitor.look!(context)).status, "normal");
});

Deno.test("filesystem: one that became read-only is broken, and one that was mounted so is not", async () => {
  await using bench = await createBench();
  await bench.os.volumes.mount({ ...PLAN, options: ["ro"] }, signal);
  const verdict = await monitor.look!(bench.context({ ...OPTIONS, answer: 100 }));
  assert.deepEqual([verdict.status, verdict.symptom], ["error", "disk-failed"]);
  await assert.rejects(activate(bench), /is mounted read-only/);
  const wanted = { ...OPTIONS, mountOptions: ["ro"], answer: 100 };
  assert.equal((await monitor.check(bench.context(wanted))).status, "normal");
  await activate(bench, { mountOptions: ["ro"] });
});

Deno.test("filesystem: a stop names the processes that use it, waits for `patience`, then terminates them", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "users", "/srv/data", "bash (process 4711)\n");
  await assert.rejects(abortedDeactivation(bench, "stop", { patience: 60_000 }), (error) => {
    assert.ok(error instanceof Fault && error.code === FAULT_CODES.fileSystem && error.symptom === "still-used");
    assert.match(error.message, /used by bash \(process 4711\)/);
    return true;
  });
  assert.deepEqual(await mounted(bench), ["/srv/data"]);
  assert.equal(bench.warnings.length, 1, "the same users are reported once");
  await deactivate(bench, "stop", { patience: 0 });
  assert.deepEqual(await mounted(bench), []);
});

Deno.test("filesystem: a stop signals its users only once, because some treat a second signal as a forced exit", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "users", "/srv/data", "dockerd (process 4711)\n");
  const sent: string[] = [];
  const volumes: Volumes = bench.os.volumes;
  volumes.endUsersCommand = (_, how) => {
    sent.push(how);
    return ["true"];
  };
  const deadline = new AbortController();
  const running = deactivate(bench, "stop", {}, deadline.signal);
  running.catch(() => {});
  await until("it uses force", () => sent.includes("force"));
  deadline.abort();
  // Whatever it is doing at its deadline, the error names the processes that use the file system.
  await assert.rejects(running, /used by dockerd/);
  assert.equal(sent.filter((how) => how === "ask").length, 1);
});

Deno.test("filesystem: self-fencing leaves the killing to the agent, whose command frees the file system", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "users", "/srv/data", "bash (process 4711)\n");
  await assert.rejects(abortedDeactivation(bench, "emergency-stop"), /bash/);
  const context = bench.context(OPTIONS);
  for (const command of (await resource.stopPlan!(context)).kill!) await context.exec(command);
  await deactivate(bench, "emergency-stop");
  assert.deepEqual(await mounted(bench), []);
});

Deno.test("filesystem: it is not down while a container still has the disk mounted", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "copies", "/dev/nvme1n1", "postgres (process 4712)\n");
  await assert.rejects(
    abortedDeactivation(bench, "stop", { patience: 60_000 }),
    /no longer mounted at \/srv\/data, but/,
  );
  await assert.rejects(abortedDeactivation(bench, "emergency-stop"), /postgres \(process 4712\)/);
  await deactivate(bench);
  await deactivate(bench, "emergency-stop");
});

Deno.test("filesystem: it is not down while its disk is mounted at another place of this server", async () => {
  await using bench = await createBench();
  await activate(bench);
  await bench.os.volumes.mount({ ...PLAN, path: "/var/lib/app" }, signal);
  await assert.rejects(abortedDeactivation(bench, "stop"), /is still used by the mount \/var\/lib\/app/);
  // A foreign mount is reported but kept, because only its owner knows whether it may be removed.
  assert.deepEqual(await mounted(bench), ["/var/lib/app"]);
  await bench.os.volumes.unmount("/var/lib/app", signal);
  await deactivate(bench);
});

Deno.test("filesystem: an image file is unmounted, although the kernel shows it as a loop device", async () => {
  await using bench = await createBench();
  await bench.os.volumes.mount({ ...PLAN, device: "/dev/loop7" }, signal);
  const image = { device: "/srv/images/data.img", mountOptions: ["loop"] };
  await activate(bench, image);
  await deactivate(bench, "stop", image);
  assert.deepEqual(await mounted(bench), []);
});

Deno.test("filesystem: a server without the volume keeps a foreign mount at the path", async () => {
  await using bench = await createBench();
  await setMarker(bench, "missing", "vol-0a1b2c3d");
  for (const device of ["/dev/sdz", "tmpfs"]) {
    await bench.os.volumes.mount({ ...PLAN, device }, signal);
    await deactivate(bench, "sweep", { device: "vol-0a1b2c3d" });
    assert.deepEqual(await mounted(bench), ["/srv/data"], device);
  }
});

Deno.test("filesystem: a file system whose disk came back under another name is unmounted", async () => {
  await using bench = await createBench();
  await bench.os.volumes.mount({ ...PLAN, device: "/dev/nvme1n1" }, signal);
  await setMarker(bench, "missing", "/dev/nvme1n1");
  await deactivate(bench, "stop", { device: "/dev/nvme1n2" });
  assert.deepEqual(await mounted(bench), []);
});

Deno.test("filesystem: a mount inside it is named", async () => {
  await using bench = await createBench();
  await activate(bench);
  await bench.os.volumes.mount({ device: "tmpfs", path: "/srv/data/cache", options: [] }, signal);
  bench.os.volumes.unmount = () => Promise.reject(new Fault(FAULT_CODES.fileSystem, "target is busy"));
  await assert.rejects(abortedDeactivation(bench, "stop", { patience: 60_000 }), /the mount \/srv\/data\/cache/);
});

Deno.test("filesystem: a foreign mount at the path is neither used nor unmounted", async (t) => {
  await using bench = await createBench();
  await bench.os.volumes.mount({ ...PLAN, device: "/dev/sdz" }, signal);
  await wording(t, await rejectionOf(activate(bench)));
  await deactivate(bench);
  assert.deepEqual(await mounted(bench), ["/srv/data"]);
});

Deno.test("filesystem: a file system whose disk was taken away is still unmounted", async () => {
  await using bench = await createBench();
  await activate(bench);
  await setMarker(bench, "missing", "/dev/nvme1n1");
  await deactivate(bench);
  assert.deepEqual(await mounted(bench), []);
  await assert.rejects(activate(bench), (error) => error instanceof Fault && error.symptom === "not-on-server");
});

Deno.test("filesystem: fsck runs before the mount only if configured", async () => {
  await using bench = await createBench();
  const repaired: string[] = [];
  bench.os.volumes.repair = ({ name }) => {
    repaired.push(name);
    return Promise.resolve();
  };
  await activate(bench);
  assert.deepEqual(repaired, []);
  await deactivate(bench);
  await activate(bench, { fsck: "before" });
  // It is mounted now, and a mounted file system must not be repaired.
  await activate(bench, { fsck: "before" });
  assert.deepEqual(repaired, ["/dev/nvme1n1"]);
});

Deno.test("filesystem: preflight finds a missing disk, unless the group attaches it", async () => {
  await using bench = await createBench();
  await setMarker(bench, "missing", "vol-0a1b2c3d");
  const options = { ...OPTIONS, device: "vol-0a1b2c3d" };
  const statuses = async (below: PreflightContext["below"] & unknown[]) => {
    const context = { ...bench.context(options), everywhere: new Map(), thorough: false, below };
    const inspect = () => Promise.reject(new Error("a file system asks no cloud"));
    return (await resource.preflight!({ ...context, inspect })).map(({ status }) => status);
  };
  assert.deepEqual(await statuses([]), ["error"]);
  assert.deepEqual(await statuses([{ type: "aws-ebs", options: { volume: "vol-0a1b2c3d" } }]), ["ok"]);
});
