/**
 * Runs the example drop-ins against a real PostgreSQL server and a real file system. Skipped where the software or the
 * permission is missing.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { MonitorPlugin } from "../../../core/plugin/contract.ts";
import mount from "../../../examples/plugins/mount.ts";
import postgresPing from "../../../examples/plugins/postgres-ping.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { createBench } from "../../integration/conformance/bench.ts";
import { succeeds } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";

/** The programs of the newest PostgreSQL of Debian; undefined where none is installed. */
function serverPrograms(): string | undefined {
  try {
    const [newest] = [...Deno.readDirSync("/usr/lib/postgresql")].map(({ name }) => name).sort((a, b) => +b - +a);
    const directory = `/usr/lib/postgresql/${newest}/bin`;
    return Deno.statSync(join(directory, "initdb")).isFile ? directory : undefined;
  } catch {
    return undefined;
  }
}

async function run(command: string[], uid?: number): Promise<void> {
  const { code, stdout, stderr } = await new Deno.Command(command[0]!, {
    args: command.slice(1),
    cwd: "/",
    ...(uid === undefined ? {} : { uid, gid: uid }),
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  assert.equal(code, 0, `${command.join(" ")}: ${text(stdout)}${text(stderr)}`);
}

const programs = serverPrograms();
/** PostgreSQL refuses to run as root. */
const NOBODY = 65_534;

Deno.test({
  name: "postgres-ping checks a real server: a primary, a wrong role, a denied login, a stopped server",
  ignore: programs === undefined,
  fn: async () => {
    const uid = Deno.uid() === 0 ? NOBODY : undefined;
    return await inDirectory(async (directory) => {
      const data = join(directory, "data");
      await Deno.chmod(directory, 0o777);
      const port = freePort();
      const control = (...args: string[]) =>
        run([join(programs!, "pg_ctl"), "-D", data, "-w", "-t", "20", ...args], uid);
      await using bench = await createBench();
      const check = (more: Record<string, unknown> = {}) => {
        const options = { host: "127.0.0.1", port, user: "tester", database: "postgres", role: "any", program: "psql" };
        const context = bench.context({ ...options, connectTimeout: 2_000, ...more }, {
          signal: AbortSignal.timeout(15_000),
        });
        return (postgresPing as unknown as MonitorPlugin).check(context);
      };
      let runs = false;
      try {
        await run([join(programs!, "initdb"), "-D", data, "-U", "tester", "-A", "trust", "--no-sync"], uid);
        const settings = `-c listen_addresses=127.0.0.1 -p ${port} -k ${directory} -c fsync=off`;
        await control("-l", join(directory, "log"), "-o", settings, "start");
        runs = true;
        const well = await check({ role: "primary" });
        assert.deepEqual([well.status, well.message], [
          "normal",
          `PostgreSQL at 127.0.0.1:${port} responds as primary`,
        ]);
        assert.ok(well.measurements!.queryMs! > 0);
        assert.match((await check({ role: "standby" })).message, /is a primary, not the standby/);
        const denied = await check({ user: "stranger" });
        assert.deepEqual([denied.status, denied.code], ["unknown", 5], denied.message);
        await control("-m", "immediate", "stop");
        runs = false;
        const gone = await check();
        assert.deepEqual([gone.status, gone.code], ["error", 5], gone.message);
      } finally {
        if (runs) await control("-m", "immediate", "stop").catch(() => {});
      }
    });
  },
});

/** Whether this machine lets us mount at all: containers often don't. */
async function mayMount(): Promise<boolean> {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0) return false;
  return await inDirectory(async (directory) => {
    return await succeeds("mount", "-t", "tmpfs", "baton-trial", directory) && await succeeds("umount", directory);
  });
}

Deno.test({
  name: "mount mounts a real file system, twice, and unmounts it, also through the dead man's switch",
  ignore: !await mayMount(),
  fn: async () => {
    await using bench = await createBench();
    const path = join(bench.folder, "data");
    await Deno.mkdir(path);
    const options = { device: "baton-test", path, fsType: "tmpfs", mountOptions: ["size=1m", "noatime"] };
    const context = bench.context(options, { signal: AbortSignal.timeout(15_000) });
    const mounted = async () => (await Deno.readTextFile("/proc/mounts")).includes(` ${path} tmpfs `);
    const commands = await mount.guard(context);
    try {
      await mount.deactivate(context);
      for (let round = 0; round < 2; round++) await mount.activate(context);
      assert.ok(await mounted());
      await assert.rejects(
        mount.activate({ ...context, options: { ...options, device: "other" } }),
        /has baton-test mounted/,
      );
      for (let round = 0; round < 2; round++) await mount.deactivate(context);
      assert.ok(!await mounted());
      await mount.activate(context);
      for (let round = 0; round < 2; round++) {
        for (const command of commands) assert.equal((await context.exec(command)).status, 0);
      }
      assert.ok(!await mounted());
    } finally {
      await new Deno.Command("umount", { args: ["-q", path], stderr: "null" }).output();
    }
  },
});
