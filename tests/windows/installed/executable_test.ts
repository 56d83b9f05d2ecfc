/**
 * The built executable as the service of this Windows, beside a second agent on a simulated machine. It changes the
 * machine, so it is only for a disposable one. Wine runs all of it but the address and the restart after a kill.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { writePrivate } from "../../../core/base/private_files.ts";
import { readUnexpanded } from "../../../core/win32/registry.ts";
import { ENVIRONMENT_KEY } from "../../../core/os/windows/search_path.ts";
import { serviceProcesses } from "../../../core/os/windows/service_processes.ts";
import { killProcess } from "../../../core/os/windows/processes.ts";
import { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { eventually, IS_WINE, os, signal, test } from "../inside/on_windows.ts";

const BUILT = Deno.env.get("BATON_EXECUTABLE")!;
const HOME = `${Deno.env.get("ProgramFiles")}\\Baton`;
/** From a block that is reserved for examples. */
const ADDRESS = "192.0.2.77";

async function baton(program: string, cwd: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command(program, { args, cwd, stdin: "null" }).output();
  const text = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
  assert.equal(code, 0, `baton ${args.join(" ")}: ${text}`);
  return text;
}

const addresses = async () => (await os.nics(signal)).flatMap((nic) => nic.addresses.map(({ ip }) => ip));

test("the executable is installed, adopts a service, fails over, comes back, and is removed", async (directory) => {
  using gateway = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const nic = (await os.nics(signal)).find(({ link, addresses }) => link && addresses.length > 0)!.name;
  // The network of a hosted runner answers ARP for every address.
  const own = `{ real: { nic: "${nic}" } }`;
  const vip = `vip: { type: floating-ip, ip: ${ADDRESS}, force: true, nic: eth0, individually: ${own} }`;
  const statusPort = freePort();
  const other = await Machine.make({
    ...{ name: "other", directory: `${directory}\\other`, mac: "", reachable: [], statusPort, env: {} },
    runOptions: ["--status", `127.0.0.1:${statusPort}`],
  });
  const file = `cluster: trial
status: 127.0.0.1:${freePort()}
servers: { other: "127.0.0.1:${freePort()}", real: "127.0.0.1:${freePort()}" }
quorum: { gateway: { type: tcp, host: 127.0.0.1, port: ${gateway.addr.port} } }
groups:
  main:
    stopTime: 5s
    resources:
      app: { type: service, service: service }
      ${IS_WINE ? "" : vip}
`;
  for (const [home, more] of [[directory, ""], [other.directory, "state: state\n"]]) {
    await writePrivate(`${home}\\cluster.yaml`, file + more);
    await writePrivate(`${home}\\baton.key`, "k".repeat(64));
  }
  await Deno.writeTextFile(`${other.directory}\\machine\\services\\service`, "stopped");
  const activeIs = (name: string) =>
    eventually(async () =>
      (await other.status())?.view.groups[0]?.servers.some((one) => one.name === name && one.status === "online") ??
        false
    );
  const installed = (...args: string[]) => baton(`${HOME}\\baton.exe`, HOME, ...args);
  try {
    await os.startService("service", signal);
    const before = await serviceProcesses("service");
    assert.match(
      await baton(BUILT, directory, "install", "--now", "--no-power", "--server", "real"),
      /service is running here/,
    );
    assert.ok((await readUnexpanded(ENVIRONMENT_KEY, "Path"))!.includes(HOME));
    other.start();
    await activeIs("real");
    assert.deepEqual(await serviceProcesses("service"), before);
    assert.equal((await addresses()).includes(ADDRESS), !IS_WINE);

    await installed("move", "main", "other");
    assert.deepEqual([await os.serviceState("service", signal), (await addresses()).includes(ADDRESS)], [
      "stopped",
      false,
    ]);
    await installed("move", "main", "real");

    if (!IS_WINE) {
      assert.ok((await os.selfStarts("baton", signal)).afterFailure);
      const { run } = await os.serviceHealth("baton", signal);
      killProcess(Number(run));
      await eventually(async () => await os.serviceState("service", signal) === "stopped");
      await activeIs("other");
      assert.ok(!(await addresses()).includes(ADDRESS));
      await eventually(async () => ![undefined, run].includes((await os.serviceHealth("baton", signal)).run));
      await eventually(() => installed("move", "main", "real").then(() => true, () => false));
    }

    assert.match(await installed("uninstall"), /Stopping main here; other can take it over/);
    await activeIs("other");
    assert.deepEqual([await os.serviceState("baton", signal), await os.serviceState("service", signal)], [
      "missing",
      "stopped",
    ]);
    assert.ok(existsSync(`${HOME}\\cluster.yaml`) && existsSync(`${HOME}\\baton.key`));
  } finally {
    await other.kill();
  }
});
