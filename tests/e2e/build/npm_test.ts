/**
 * Installs the npm package from a tarball and from a git URL: outside the checkout, without install scripts or a home
 * directory.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { STANDARD } from "../agents/times.ts";
import { ensureActiveOn, jsonOf, online, replyOf } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { inDirectory } from "../../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command(program, { args, cwd, stdin: "null" }).output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.equal(code, 0, `${program} ${args.join(" ")}\n${out}${err}`);
  return out!;
}

/** Commits the files of this checkout into a new repository. */
async function repositoryIn(directory: string): Promise<string> {
  const copy = join(directory, "repository");
  await run(directory, "git", "init", "-q", copy);
  await run(ROOT, "git", `--git-dir=${copy}/.git`, "--work-tree=.", "add", "-A");
  await run(copy, "git", "-c", "user.name=Baton", "-c", "user.email=baton@example.com", "commit", "-qm", "all");
  await run(copy, "git", "reset", "-q", "--hard");
  return copy;
}

/** Returns a program that starts the installed command with an empty home, and with nothing but Node in its path. */
async function bare(directory: string): Promise<string> {
  const [home, path] = [join(directory, "home"), join(directory, "baton")];
  await Deno.mkdir(home, { mode: 0o555 });
  const node = (await run(directory, "node", "-p", "process.execPath")).trim();
  await Deno.writeTextFile(path, `#!/bin/sh\nHOME='${home}' exec '${node}' '${directory}/prefix/bin/baton' "$@"\n`, {
    mode: 0o755,
  });
  return path;
}

for (const from of ["a tarball", "a git URL"]) {
  Deno.test(`npm: installed from ${from}, it fails over, and outlives an upgrade of its files`, () =>
    inDirectory(async (directory) => {
      const repository = await repositoryIn(directory);
      const install = ["install", "-g", "--prefix", join(directory, "prefix")];
      if (from === "a tarball") {
        const name = (await run(repository, "npm", "pack", "--pack-destination", directory)).trim().split("\n").at(-1)!;
        await run(directory, "npm", ...install, "--ignore-scripts", `./${name}`);
      } else await run(directory, "npm", ...install, "--install-links", `git+${pathToFileURL(repository)}`);
      await Deno.remove(repository, { recursive: true });
      const baton = await bare(directory);
      assert.match(await run(directory, baton, "version"), /^baton \S+ \(\S+, deno 2\.9\.6 from npm\)$/m);

      // This topology has a drop-in.
      const cluster = await DemoCluster.make("eip", join(directory, "cluster"), baton, STANDARD);
      const [one, two] = cluster.machines as [Machine, Machine];
      const scripts = join(directory, "prefix/lib/node_modules/baton-ha/dist/npm");
      const agentOf = async ({ pid }: Machine) =>
        Number(
          (await Deno.readTextFile(`/proc/${pid}/task/${pid}/children`)).split(" ").find((child) =>
            child && Deno.readTextFileSync(`/proc/${child}/cmdline`).includes("main.js\0run")
          ) ?? pid,
        );
      try {
        // A group is frozen only if the next agent can see whether it runs.
        for (const { directory } of cluster.machines) {
          const command = JSON.stringify(["sh", "-c", 'kill -0 "$(cat "$0")"', join(directory, "app", "pid")]);
          const monitor = `  runs: { type: script, command: ${command}, timing: active, recovery: { target: app1 } }\n`;
          await Deno.writeTextFile(join(directory, "cluster.yaml"), monitor, { append: true });
        }
        const checked = await one.baton("check");
        assert.equal(checked.status, 0, checked.text);
        cluster.observer.start();
        for (const machine of cluster.machines) machine.start();
        await ensureActiveOn(one, [two], cluster.observer);

        await Deno.rename(scripts, `${scripts}.old`);
        const host = async () => (await jsonOf(two)).dropIns[0].pid;
        const before = await until("the drop-in runs", host).then(host);
        Deno.kill(before, "SIGKILL");
        await until("the drop-in runs again", async () => ![null, before].includes(await host()));
        assert.match((await replyOf(two, "/console")).text, /<html/);
        await Deno.rename(`${scripts}.old`, scripts);

        assert.equal((await one.baton("freeze", "failover1")).status, 0);
        assert.equal(await one.stop(), 0);
        assert.ok(one.appRuns());
        one.start();
        await until("the new agent has found the group", () => online(one));
        assert.equal((await one.baton("thaw", "failover1")).status, 0);

        Deno.kill(await agentOf(one), "SIGKILL");
        await until(
          "the other server serves",
          async () => await online(two) && cluster.observer.answering() === two.name,
        );
        assert.deepEqual([cluster.observer.activeServers(), cluster.observer.overlaps], [[two.name], 0]);
        assert.match((await two.baton("why")).text, /failover1 moved from server1 to server2\./);
      } finally {
        await cluster.close();
      }
      if (from === "a tarball") {
        assert.match(await run(directory, baton, "demo", "--only", "witness", "--exit"), /(\d+) of \1 steps passed/);
      }
    }));
}
