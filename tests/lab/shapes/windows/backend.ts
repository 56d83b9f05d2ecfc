/**
 * The back end for Windows: servers under Wine, with Baton installed as docs/windows.md says. The lab does what Wine
 * can't: it takes the power actions that `--no-power` withholds, and restarts an agent that was killed.
 *
 * @module
 */
import { connectTcp } from "../../../../core/base/connect.ts";
import { SERVICE_RESTART_MS } from "../../../../core/os/service_manager.ts";
import type { Ending } from "../../../kit/guests/guest.ts";
import type { Guests } from "../../../kit/guests/guests.ts";
import { sleep } from "../../../kit/wait.ts";
import { LATEST, windowsExecutableOf } from "../../../e2e/releases/releases.ts";
import { startWindowsServers, type WindowsServer } from "../../windows/lab/server.ts";
import { STATUS_PORT } from "../../services/agent.ts";
import { ask } from "../../../kit/ask.ts";
import { attempt, type Backend, COMMAND_MS, everywhere } from "../backend.ts";
import { filesOf, filled, type Group } from "../groups.ts";
import type { Plan, Step } from "../plan.ts";
import { compiled } from "./programs.ts";

const HOME = "Program Files/Baton";
const AGENT_PORT = 7711;
const REQUEST_MS = 5_000;

/** The commands that a server has besides those of bash. `net` waits, as it does on Windows. */
const COMMANDS = {
  baton: `exec wine 'C:\\Program Files\\Baton\\baton.exe' "$@"`,
  net: `exec wine 'C:\\shape\\admin.exe' "$@"`,
  /** Installs `baton.exe` from a directory of the drive. */
  "install-from": `cd "$1" && exec wine baton.exe install --now --no-power --server "$(cat ../shape/server)"`,
};

/** Starts the agent after a power action, which may have cost Wine the registration of the service. */
const STARTUP = "net start baton || install-from setup";

/** Returns the services of the groups in the format of `system.reg`, and the time that Windows gives a service call. */
function registryOf(groups: readonly Group[]): string {
  const key = (path: string, ...values: string[]) => `\n[System\\\\ControlSet001\\\\${path}]\n${values.join("\n")}\n`;
  const services = groups.flatMap((group) =>
    Object.entries(group.shape.services ?? {}).map(([name, line]) =>
      key(
        `Services\\\\${filled(group, name)}`,
        `"ImagePath"=${JSON.stringify(filled(group, line))}`,
        `"DisplayName"="${filled(group, name)}"`,
        ...['"ObjectName"="LocalSystem"', '"ErrorControl"=dword:1', '"Start"=dword:3', '"Type"=dword:10'],
      )
    )
  );
  return [key("Control", '"ServicesPipeTimeout"="30000"'), ...services].join("");
}

export class Windows implements Backend {
  readonly configuration = `"${HOME}/cluster.yaml"`;

  private constructor(
    readonly guests: Guests<WindowsServer>,
    private readonly plan: Plan,
    private readonly groups: readonly Group[],
  ) {}

  /** Boots the servers. */
  static async start(plan: Plan, groups: readonly Group[]): Promise<Windows> {
    return new Windows(await startWindowsServers(plan.servers, registryOf(groups)), plan, groups);
  }

  async install(yaml: string): Promise<void> {
    const { guests, groups } = this;
    const tested = Deno.env.get("BATON_EXECUTABLE")!;
    const upgrades = this.plan.steps.some(({ verb }) => verb === "upgrade");
    await guests.bring(upgrades ? await windowsExecutableOf(LATEST) : tested, "setup.exe");
    if (upgrades) await guests.bring(tested, "upgrade.exe");
    await Deno.mkdir(`${guests.directory}/acts`);
    const [daemon, key] = [await compiled("daemon"), crypto.getRandomValues(new Uint8Array(32)).toHex()];
    await Promise.all(guests.all.map(async (guest) => {
      const { drive, name } = guest;
      for (const directory of ["bin", "shape", "setup", "upgrade"]) await Deno.mkdir(`${drive}/${directory}`);
      for (const use of ["setup", "upgrade"]) await Deno.symlink(`../host/${use}.exe`, `${drive}/${use}/baton.exe`);
      for (const program of ["admin", ...groups.flatMap(({ name }) => [`${name}-app`, `${name}-worker`])]) {
        await Deno.copyFile(daemon, `${drive}/shape/${program}.exe`);
      }
      await Deno.copyFile(daemon, `${drive}/windows/system32/sqlcmd.exe`);
      const files: Record<string, string> = {
        ...Object.fromEntries(Object.entries(COMMANDS).map(([name, text]) => [`/bin/${name}`, `#!/bin/sh\n${text}\n`])),
        ...Object.assign({}, ...groups.map(filesOf)),
        "/shape/server": name,
        "/setup/cluster.yaml": yaml.replace(/^state: .*\n/m, "").replaceAll("\n", "\r\n"),
        "/setup/baton.key": key,
        "/startup": STARTUP,
      };
      for (const [path, text] of Object.entries(files)) await Deno.writeTextFile(drive + path, text, { mode: 0o700 });
      await Deno.symlink(`${drive}/ProgramData/baton/journal.jsonl`, `${guests.directory}/${name}.journal`);
      await guest.expose(STATUS_PORT, AGENT_PORT);
      await Deno.writeTextFile(`${guests.directory}/${name}.log`, await guest.run("install-from setup", COMMAND_MS));
    }));
  }

  async take({ verb, group: name, server }: Step): Promise<void> {
    const guest = this.guests.all.find((guest) => guest.name === server)!;
    const group = this.groups.find((group) => group.name === name)!;
    switch (verb) {
      case "agent-hang":
        return await signalAgent(guest, "STOP");
      case "agent-kill":
        await signalAgent(guest, "KILL");
        await sleep(SERVICE_RESTART_MS);
        return void await attempt(guest, "net start baton");
      case "crash":
      case "hang":
        return void await Promise.allSettled(this.addressesOf().map((address) => request(address, group.port, verb)));
      case "refuse-login":
        return await everywhere(this.guests, "touch shape/refuses");
      case "service-restart":
        return await everywhere(this.guests, `net stop ${name} && net start ${name}`);
      default:
        throw new Error(`Windows has no step ${verb}`);
    }
  }

  async heal(guest: WindowsServer): Promise<void> {
    const hasTaken = (verb: string) => this.plan.steps.some((step) => step.verb === verb && step.server === guest.name);
    await Deno.remove(`${guest.drive}/shape/refuses`).catch(() => {});
    if (hasTaken("agent-hang")) await signalAgent(guest, "CONT");
    if (hasTaken("agent-stop")) await attempt(guest, "net start baton");
  }

  /** Wine can't add an address, so a client tries all servers. */
  addressesOf(): string[] {
    return this.guests.all.map(({ ip }) => ip);
  }

  async acts(): Promise<string[]> {
    // The name of a file begins with the time of its first line.
    const names = (await Array.fromAsync(Deno.readDir(`${this.guests.directory}/acts`))).map(({ name }) => name).sort();
    const texts = await Promise.all(names.map((name) => this.guests.read(`acts/${name}`)));
    return texts.flatMap((text) => text.split("\n").slice(0, -1));
  }

  async overdueAction({ name }: WindowsServer, sinceMs: number): Promise<Ending | undefined> {
    const withheld = (await this.guests.read(`${name}.journal`)).split("\n").slice(0, -1)
      .find((line) => line.includes('"code":"power-withheld"') && Date.parse(JSON.parse(line).time) >= sinceMs);
    return withheld === undefined ? undefined : { reboots: withheld.includes('"action":"reboot"'), forced: true };
  }

  async inventory(guest: WindowsServer, active: readonly Group[]): Promise<string[]> {
    const lines = (await guest.processes()).map(({ line }) => line);
    const daemons = lines.flatMap((line) => /^C:\\shape\\\S+ +(?:run|service) (\S+ \S+)/.exec(line)?.[1] ?? []);
    // A switch does not show its group, and one more always waits for the next start.
    const armed = Math.max(0, lines.filter((line) => line.endsWith("__deadmans-switch")).length - 1);
    return [
      ...daemons.map((daemon) => `the process ${daemon}`),
      ...Array.from({ length: armed }, (_, at) => `the switch of ${active[at]?.name ?? "no group"}`),
    ];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.guests.close();
  }
}

async function signalAgent(guest: WindowsServer, signal: string): Promise<void> {
  const agents = (await guest.processes().catch(() => [])).filter(({ line }) => /\\baton\.exe"? run /.test(line));
  for (const { pid } of agents) await attempt(guest, `kill -${signal} ${pid}`);
}

async function request(address: string, port: number, fault: string): Promise<void> {
  using connection = await connectTcp(address, port, AbortSignal.timeout(REQUEST_MS));
  await ask(connection, new TextEncoder().encode(`GET /${fault} HTTP/1.0\r\n\r\n`), [/\n$/], REQUEST_MS);
}
