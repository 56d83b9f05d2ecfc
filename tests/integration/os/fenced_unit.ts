/** A real cgroup with a fence, which stands in for a systemd unit. */
import * as freezer from "../../../core/os/linux/freezer.ts";
import { barOf } from "../../../core/os/linux/unit_bar.ts";
import { parseUnits } from "../../../core/os/linux/unit_family.ts";
import { resumeUnits, UnitFence } from "../../../core/os/linux/unit_fence.ts";
import { kernelHas, statusOf, targetsOf } from "../../../core/os/linux/unit_reach.ts";
import { removeIfThere } from "../../../core/os/machine_files.ts";
import { lacks } from "../../kit/needs.ts";
import { until } from "../../kit/wait.ts";

export const DROP_INS = "DropInPaths=/x/zz-baton-start.conf /x/zz-baton-package.conf /x/zz-baton-restart.conf";

/** A cgroup of its own with a program that echoes its input. `properties` override those of a plain running unit. */
async function service(properties: string, program: string) {
  const name = `baton-test-${crypto.randomUUID()}`;
  const directory = await Deno.makeTempDir();
  await Deno.symlink("/bin/cat", `${directory}/${program}`);
  const familyWith = (pid: number) =>
    parseUnits(
      `${properties}\nId=${name}.service\nLoadState=loaded\nActiveState=active\nControlGroup=/${name}\nMainPID=${pid}`,
    );
  const { cgroup } = targetsOf(familyWith(0))[0]!;
  await Deno.mkdir(cgroup);
  const children: Deno.ChildProcess[] = [];
  const spawn = (into = cgroup) => {
    const child = new Deno.Command(`${directory}/${program}`, { stdin: "piped", stdout: "piped" }).spawn();
    Deno.writeTextFileSync(`${into}/cgroup.procs`, String(child.pid));
    children.push(child);
    return child;
  };
  const main = spawn();
  // A spawn returns before the kernel has renamed the process, and a fence recognizes some programs by their name.
  await until(`the process is named ${program}`, () => statusOf(main.pid).startsWith(`Name:\t${program}\n`));
  const family = familyWith(main.pid);
  const signal = AbortSignal.timeout(60_000);
  const fence = new UnitFence(name, ":test:", {
    family: () => Promise.resolve(family),
    show: () => Promise.resolve([]),
    stop: () => Promise.resolve(),
    restore: () => Promise.resolve(),
  });
  await fence.refresh("running", signal);
  return {
    ...{ cgroup, family, fence, main, signal, spawn, bar: barOf(family[0]!) },
    /** Sends the last request. */
    ask: () => new Response("commit").body!.pipeTo(main.stdin),
    answer: () => new Response(main.stdout).text(),
    secured: () =>
      until("the cgroup has no process of its own", () => Deno.readTextFileSync(`${cgroup}/cgroup.procs`) === "", {
        withinMs: 60_000,
      }),
    async [Symbol.asyncDispose]() {
      fence.stopped();
      freezer.kill(cgroup);
      for (const child of children) {
        await Promise.allSettled([child.status, child.stdin.close(), child.stdout.cancel()]);
      }
      await until("the cgroup is empty", () => !freezer.isPopulated(cgroup), { withinMs: 60_000 });
      resumeUnits(targetsOf(family));
      for (const path of [`${cgroup}/own`, cgroup, fence.file, `${fence.file}.json`]) await removeIfThere(path);
      await Deno.remove(directory, { recursive: true });
    },
  };
}

/** Declares a test that gets a unit of its own. */
export function test(
  name: string,
  body: (unit: Awaited<ReturnType<typeof service>>) => Promise<void>,
  properties = DROP_INS,
  program = "cat",
): void {
  Deno.test({
    name: `fence: ${name}`,
    ignore: Deno.build.os !== "linux" || lacks(name, "root and cgroup.kill", kernelHas("cgroup.kill")),
    async fn() {
      await using unit = await service(properties, program);
      await body(unit);
    },
  });
}
