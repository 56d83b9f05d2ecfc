/**
 * The two clusters of the guide, with Linux as server1 and `baton.exe` as server2, against the EC2 of the sandbox. Wine
 * can't add an address, so both are simulated machines; their programs and dead man's switches are real.
 */
import assert from "node:assert/strict";
import { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import { STANDARD } from "../../e2e/agents/times.ts";
import { happensWithin } from "../../kit/wait.ts";
import { WORK } from "./lab/root.ts";
import { boot, built, SLOW_MS, WINE_ENV } from "./lab/windows.ts";

await boot();

/** Puts `baton.exe` and its service in the place of those for Linux. */
async function makeWindows(directory: string): Promise<void> {
  const variables = Object.entries(WINE_ENV).map((pair) => pair.join("=")).join(" ");
  const line = `exec env ${variables} wine ${built("baton-windows-x64.exe")} "$@" >>agent.log 2>&1`;
  await Deno.writeTextFile(`${directory}/baton`, `#!/bin/sh\n${line}\n`);
  const file = `${directory}/cluster.yaml`;
  await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace(/"sh","[^"]*"/g, '"tool.exe","app"'));
}

for (const kind of ["vip", "eip"] as const) {
  Deno.test(`${kind}: clients follow to Windows and back, by moves and after a kill`, async () => {
    const cluster = await DemoCluster.make(kind, `${WORK}/${kind}`, built("baton-linux-x64"), STANDARD);
    const [linux, windows] = [cluster.machine("server1"), cluster.machine("server2")];
    const log = () => cluster.machines.map((machine) => machine.log()).join("\n");
    const answers = async (name: string) =>
      assert.ok(await happensWithin(SLOW_MS, () => cluster.observer.answering() === name), log());
    try {
      await makeWindows(windows.directory);
      cluster.observer.start();
      for (const machine of cluster.machines) machine.start();
      for (const { name } of [windows, linux, windows]) {
        const moves = async () =>
          cluster.observer.answering() === name || (await linux.baton("move", "failover1", name)).status === 0;
        const isReady = async () =>
          (await linux.status())?.view.groups[0]?.servers.every(({ ready }) => ready) ?? false;
        assert.ok(await happensWithin(SLOW_MS, async () => await isReady() && await moves()), log());
        await answers(name);
      }
      await windows.kill();
      await answers(linux.name);
      assert.deepEqual([cluster.observer.activeServers(), cluster.observer.overlaps], [[linux.name], 0], log());
    } finally {
      await cluster.close();
    }
  });
}
