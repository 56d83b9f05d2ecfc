import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type CgroupParts, leaveCgroup, unitOf } from "../../../core/os/linux/leave_cgroup.ts";
import { inDirectory } from "../../kit/directory.ts";
import { lacks } from "../../kit/needs.ts";
import { until } from "../../kit/wait.ts";
import { masked } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const AGENT = fileURLToPath(new URL("./guarded_agent.ts", import.meta.url));
const PID = 4_711;

/** A fake /proc and /sys/fs/cgroup, in which this process and the switch belong to one service. */
interface Machine {
  root: string;
  parts: CgroupParts;
  /** The bytes written into the file of a cgroup. */
  procs(cgroup: string): Promise<string>;
}

function withMachine(
  { mount = "cgroup2", root = "/", own = "/system.slice/baton.service" },
  body: (machine: Machine) => Promise<void>,
): Promise<void> {
  return inDirectory(async (directory) => {
    const proc = join(directory, "proc");
    const tree = join(directory, "cgroup");
    const rows = mount === "cgroup2" ? `0::${own}\n` : `12:memory:/elsewhere\n1:name=systemd:${own}\n`;
    for (const who of ["self", String(PID)]) {
      await Deno.mkdir(join(proc, who), { recursive: true });
      await Deno.writeTextFile(join(proc, who, "cgroup"), rows);
    }
    await Deno.writeTextFile(join(proc, String(PID), "oom_score_adj"), "0");
    await Deno.writeTextFile(join(proc, String(PID), "stat"), `${PID} (deadmans-switch) S 1 1 1 0`);
    const options = mount === "cgroup2" ? "rw" : "rw,xattr,name=systemd";
    await Deno.writeTextFile(
      join(proc, "self", "mountinfo"),
      `22 1 8:1 / / rw - ext4 /dev/root rw\n36 25 0:30 ${root} ${tree} rw shared:9 - ${mount} cgroup ${options}\n`,
    );
    const inside = root === "/" ? own : own.slice(root.length);
    await Deno.mkdir(join(tree, inside), { recursive: true });
    await Deno.writeTextFile(join(tree, "cgroup.procs"), "");
    await body({
      root: directory,
      parts: { uid: 0, proc, systemd: join(directory, "no-systemd") },
      procs: (cgroup) => Deno.readTextFile(join(tree, cgroup, "cgroup.procs")),
    });
  });
}

/** Simulates the kernel: a process that is written into `cgroup.procs` moves to that cgroup. */
function moves(machine: Machine, to: string): ReturnType<typeof setInterval> {
  const file = join(machine.root, "proc", String(PID), "cgroup");
  return setInterval(() => Deno.writeTextFileSync(file, `0::${to}\n`), 1);
}

for (const mount of ["cgroup2", "cgroup"]) {
  Deno.test(`a switch moves from its service's cgroup to the root of the hierarchy (${mount}), and is exempt from the OOM killer`, () =>
    withMachine({ mount }, async (machine) => {
      // No fake kernel moves the process here, so the check after the write fails.
      const why = await leaveCgroup(PID, machine.parts);
      assert.equal(await machine.procs("/"), String(PID));
      assert.match(why ?? "", /cgroup had no effect/);
      assert.equal(await Deno.readTextFile(join(machine.parts.proc!, String(PID), "oom_score_adj")), "-1000");
    }));
}

Deno.test("a switch that has left the cgroup causes no warning", () =>
  withMachine({}, async (machine) => {
    await Deno.writeTextFile(join(machine.parts.proc!, String(PID), "cgroup"), "0::/\n");
    assert.equal(await leaveCgroup(PID, machine.parts), undefined);
  }));

Deno.test("a cgroup of the same name in a hierarchy that is not mounted does not hide the move", () =>
  withMachine({}, async (machine) => {
    const rows = "1:name=systemd:/system.slice/baton.service\n0::/\n";
    await Deno.writeTextFile(join(machine.parts.proc!, String(PID), "cgroup"), rows);
    assert.equal(await leaveCgroup(PID, machine.parts), undefined);
  }));

for (const seen of [true, false]) {
  Deno.test(`a switch that has exited, ${seen ? "and" : "but"} has ${seen ? "" : "not "}been reaped, causes no warning`, () =>
    withMachine({}, async (machine) => {
      const directory = join(machine.parts.proc!, String(PID));
      if (seen) {
        // The kernel knows no such process.
        await Deno.remove(directory, { recursive: true });
        await Deno.remove(join(machine.root, "cgroup", "cgroup.procs"));
      } else await Deno.writeTextFile(join(directory, "stat"), `${PID} (deadmans) switch) Z 1 1 1 0`);
      assert.equal(await leaveCgroup(PID, machine.parts), undefined);
    }));
}

Deno.test("a switch that is already in the root of its visible hierarchy does not move", () =>
  withMachine({ root: "/docker/abc", own: "/docker/abc" }, async (machine) => {
    assert.equal(await leaveCgroup(PID, machine.parts), undefined);
    assert.equal(await machine.procs("/"), "");
  }));

Deno.test("if the root cgroup is not writable, systemd is asked for a scope that it stops after the service", () =>
  withMachine({}, async (machine) => {
    const asked: string[] = [];
    await Deno.remove(join(machine.root, "cgroup", "cgroup.procs"));
    await Deno.mkdir(join(machine.root, "cgroup", "cgroup.procs"));
    let timer: ReturnType<typeof setInterval> | undefined;
    const parts: CgroupParts = {
      ...machine.parts,
      systemd: machine.root,
      run: (command) => {
        asked.push(...command);
        timer = moves(machine, `/system.slice/deadmans-switch-${PID}.scope`);
        return Promise.resolve({ status: 0, stderr: "" });
      },
    };
    try {
      assert.equal(await leaveCgroup(PID, parts), undefined);
    } finally {
      clearInterval(timer);
    }
    const text = asked.join(" ");
    assert.match(
      text,
      /^busctl --system --quiet --allow-interactive-authorization=no call .*Manager StartTransientUnit ssa\(sv\)a\(sa\(sv\)\) deadmans-switch-/,
    );
    assert.match(text, / fail 4 PIDs au 1 4711 .* Before as 1 baton\.service 0$/);
  }));

Deno.test("if every method fails, all of them are reported", (t) =>
  withMachine({}, async (machine) => {
    const run = () => Promise.resolve({ status: 1, stderr: "Call failed: Interactive authentication required.\n" });
    const why = await leaveCgroup(PID, { ...machine.parts, systemd: machine.root, run });
    await wording(t, masked(why ?? ""));
    // A non-root user must not trigger a password prompt.
    const other = await leaveCgroup(PID, { ...machine.parts, systemd: machine.root, run: () => assert.fail(), uid: 7 });
    await wording(t, masked(other ?? ""));
  }));

Deno.test("the service of a process is read from its cgroup, on every kind of hierarchy", async () => {
  for (const mount of ["cgroup2", "cgroup"]) {
    await withMachine({ mount }, async ({ parts }) => assert.equal(await unitOf(parts.proc), "baton.service"));
  }
  await withMachine({ own: "/user.slice/session-3.scope" }, async ({ parts }) => {
    assert.equal(await unitOf(parts.proc), undefined);
  });
});

/** Returns a real cgroup that supports `cgroup.kill`, or undefined if this process can't create one. */
async function realTree(): Promise<string | undefined> {
  const mounts = await Deno.readTextFile("/proc/self/mountinfo").catch(() => "");
  const mount = mounts.split("\n").find((line) => line.includes(" - cgroup2 "))?.split(" ")[4];
  if (mount === undefined) return undefined;
  const probe = join(mount, `baton-test-${crypto.randomUUID()}`);
  try {
    await Deno.mkdir(probe);
    const killable = await Deno.stat(join(probe, "cgroup.kill")).then(() => true, () => false);
    await Deno.remove(probe);
    return killable ? mount : undefined;
  } catch {
    return undefined;
  }
}

const tree = await realTree();

const REAL = "kernel: ending the whole cgroup of an agent leaves its switch, which then does its work";

Deno.test({
  name: REAL,
  ignore: Deno.build.os !== "linux" || lacks(REAL, "root and a cgroup2 that it may write", tree !== undefined),
  fn: async () => {
    const cgroup = join(tree!, `baton-test-${crypto.randomUUID()}`);
    await inDirectory(async (directory) => {
      const flag = join(directory, "flag");
      await Deno.mkdir(cgroup);
      try {
        // Like a service manager, move the process into the cgroup before it becomes the agent.
        const agent = new Deno.Command("sh", {
          args: [
            "-c",
            'echo $$ >"$1/cgroup.procs" && shift && exec "$@"',
            "service",
            cgroup,
            ...[Deno.execPath(), "run", "-A", AGENT, JSON.stringify([["touch", flag]])],
          ],
          stdin: "null",
          stdout: "piped",
          stderr: "inherit",
        }).spawn();
        const reader = agent.stdout.getReader();
        const { value } = await reader.read();
        const [guard = 0, service = 0] = new TextDecoder().decode(value).trim().split(" ").map(Number);
        const inside = (await Deno.readTextFile(join(cgroup, "cgroup.procs"))).split("\n").map(Number);
        assert.ok(inside.includes(agent.pid) && inside.includes(service) && !inside.includes(guard), inside.join());
        await Deno.writeTextFile(join(cgroup, "cgroup.kill"), "1");
        await agent.status;
        await until("the stop runs", () => Deno.stat(flag).then(() => true, () => false), { withinMs: 60_000 });
        await reader.cancel();
      } finally {
        await until("the cgroup is removed", () => Deno.remove(cgroup).then(() => true, () => false), {
          withinMs: 60_000,
        });
      }
    });
  },
});
