/**
 * The built executable as the service of this Windows, beside a second agent on a simulated machine. It changes the
 * machine, so it is only for a disposable one. Under Wine, it prints the parts that can't run there.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { writePrivate } from "../../../../core/base/private_files.ts";
import { readUnexpanded } from "../../../../core/win32/registry.ts";
import { ENVIRONMENT_KEY } from "../../../../core/os/windows/search_path.ts";
import { serviceProcesses } from "../../../../core/os/windows/service_processes.ts";
import { killProcess } from "../../../../core/os/windows/processes.ts";
import { freePort } from "../../../../sandbox/demo/ports.ts";
import { until } from "../../../kit/wait.ts";
import { IS_WINE, os, signal, test, wineLacks } from "../inside/on_windows.ts";
import { asOrdinaryUser, firewallRules, powerShell, withClockShifted } from "./administrator.ts";
import { loopback } from "../../../kit/loopback.ts";

const BUILT = Deno.env.get("BATON_EXECUTABLE")!;
const HOME = `${Deno.env.get("ProgramFiles")}\\Baton`;
const STATE = `${Deno.env.get("ProgramData")}\\baton`;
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
  const other = await loopback("other", `${directory}\\other`, { mac: "" });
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
    until(
      `${name} is active`,
      async () =>
        (await other.status())?.view.groups[0]?.servers.some((one) => one.name === name && one.status === "online") ??
          false,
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

    const running = await serviceProcesses("service");
    await installed("freeze", "main");
    await withClockShifted(600, async () => {
      await installed("restart");
      await activeIs("real");
    });
    await installed("thaw", "main");
    assert.deepEqual(await serviceProcesses("service"), running, "a frozen group outlasts a change of the clock");

    if (!wineLacks("accounts")) {
      const token = `${STATE}\\operator.token`;
      assert.notEqual(await Deno.readTextFile(token), "");
      await asOrdinaryUser(() => {
        Deno.readFileSync(`${Deno.env.get("SystemRoot")}\\System32\\drivers\\etc\\hosts`);
        assert.throws(() => Deno.readFileSync(token), Deno.errors.PermissionDenied);
      });
    }
    if (!wineLacks("a readable event log")) {
      const events = "Get-WinEvent -FilterHashtable @{ LogName = 'Application'; ProviderName = 'Baton' }";
      assert.match(await powerShell(`(${events}).Message`), /real \(cluster trial\) runs/);
    }

    if (!wineLacks("recovery actions")) {
      assert.ok((await os.selfStarts("baton", signal)).afterFailure);
      const { run } = await os.serviceHealth("baton", signal);
      killProcess(Number(run));
      await until("the service has stopped", async () => await os.serviceState("service", signal) === "stopped");
      await activeIs("other");
      assert.ok(!(await addresses()).includes(ADDRESS));
      await until(
        "the agent runs again",
        async () => ![undefined, run].includes((await os.serviceHealth("baton", signal)).run),
      );
      await until("a move succeeds", () => installed("move", "main", "real").then(() => true, () => false));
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

test("the firewall rules follow the configuration, and an upgrade opens no port", async (directory) => {
  for (const path of [`${HOME}\\cluster.yaml`, `${HOME}\\baton.key`, STATE]) {
    await until(
      "the directory is removed",
      () => Deno.remove(path, { recursive: true }).then(() => true, () => !existsSync(path)),
    );
  }
  const [port, statusPort] = [freePort(), freePort()];
  const fileWith = (host: string) =>
    `cluster: trial
status: ${host}:${statusPort}
servers: { real: "127.0.0.1:${port}" }
groups: { main: { resources: { app: { type: service, service: service } } } }
`;
  const installed = (...args: string[]) => baton(`${HOME}\\baton.exe`, HOME, ...args);
  const install = () => baton(BUILT, HOME, "install", "--now", "--no-power", "--server", "real");
  const bindTo = async (host: string) => {
    await Deno.writeTextFile(`${HOME}\\cluster.yaml`, fileWith(host));
    await installed("reload");
  };
  const hasFirewall = !wineLacks("a firewall");
  const rulesAre = async (...wanted: string[]) => {
    if (hasFirewall) {
      await until("the firewall has the rules", async () => String(await firewallRules()) === String(wanted));
    }
  };
  const interconnect = [`baton-heartbeats True UDP ${port}`, `baton-requests True TCP ${port}`];
  await writePrivate(`${directory}\\cluster.yaml`, fileWith("127.0.0.1"));
  await writePrivate(`${directory}\\baton.key`, "k".repeat(64));
  await baton(BUILT, directory, "install", "--now", "--no-power", "--server", "real");
  try {
    await rulesAre(...interconnect);
    await until("the status answers", () => installed("status").then(() => true, () => false));
    await bindTo("0.0.0.0");
    await rulesAre(...interconnect, `baton-status True TCP ${statusPort}`);

    if (hasFirewall) {
      // The rules as 0.4.0 leaves them.
      await powerShell(
        "Remove-NetFirewallRule -DisplayName 'baton-*'; " +
          `New-NetFirewallRule -DisplayName baton-install -Protocol UDP -LocalPort ${port}`,
      );
      assert.match(await install(), /baton-status\s+is\s+disabled/);
      await rulesAre(...interconnect, `baton-status False TCP ${statusPort}`);
      await powerShell("Set-NetFirewallRule -DisplayName baton-requests -LocalPort 1");
      await installed("restart");
      await rulesAre(...interconnect, `baton-status False TCP ${statusPort}`);
    }

    await bindTo("127.0.0.1");
    await rulesAre(...interconnect);
  } finally {
    await installed("uninstall");
  }
  await rulesAre();
});
