/**
 * The Linux implementation of the `Os` interface, which `core/os/os.ts` documents.
 *
 * @module
 */
import type { ExecResult } from "../exec_result.ts";
import { isTimeout, withDeadline } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { checked, commandFault, type CommandLine, exec, type ExecOptions } from "../exec.ts";
import { unitOf } from "./leave_cgroup.ts";
import * as commands from "./commands.ts";
import { announce, awaitDetection, notifyNeighbours, readNics, whoHas } from "./neighbours.ts";
import { addressRemovals, dropAddress } from "./netlink.ts";
import { canonicalIp, mayRedirect } from "./listeners.ts";
import { parsePing } from "./ip_output.ts";
import { linuxPowerCommands, linuxPowerSteps, SYSRQ_PATHS, sysRqCommand } from "./power.ts";
import { machineFacts } from "../machine_facts.ts";
import { readIfThere } from "../machine_files.ts";
import { CGROUPS, killMarked, marked } from "../marked_processes.ts";
import type { Nic, NicAddress } from "../machine_state.ts";
import type { DeadMansSwitch, MachineFacts, Os, SwitchPlan } from "../os.ts";
import { LinuxVolumes } from "./volumes.ts";
import { runPowerSteps } from "../power.ts";
import { ProgramFence, whyNoProgramFence } from "./program_fence.ts";
import { replyDetourIn } from "./reply_route.ts";
import { Supervisor } from "./supervisor.ts";
import { Systemd } from "./systemd.ts";
import { WatchdogDevice } from "../watchdog.ts";
import { closeAddress, resetClients } from "./connections.ts";

/** Messages are parsed in some places, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };

/** Runs a command that removes the address `$1`. That fails if the address is gone already, which is no failure here. */
const REMOVE_ADDRESS = 'ip=$1; shift; "$@" || { left=$(ip -o addr show to "$ip") && [ -z "$left" ]; }';

/** Linux with iproute2 and systemd. */
export class LinuxOs extends Systemd implements Os {
  readonly name = "linux";
  readonly volumes = new LinuxVolumes();
  readonly cgroups = CGROUPS;
  readonly dropAddress = dropAddress;
  readonly addressRemovals = addressRemovals;
  readonly closeAddress = closeAddress;
  readonly resetClients = resetClients;
  readonly #supervisor = new Supervisor();
  readonly #programFences = new Map<string, ProgramFence>();

  programFence(mark: string): ProgramFence {
    if (!this.#programFences.has(mark)) this.#programFences.set(mark, new ProgramFence(mark));
    return this.#programFences.get(mark)!;
  }

  async whyUnpausable(service: string | undefined, signal: AbortSignal): Promise<string | undefined> {
    // This process can't judge without root, which the agent may well have.
    if (Deno.uid() !== 0) return undefined;
    return service === undefined ? whyNoProgramFence(":any:") : await this.predictObstacle(service, signal);
  }

  hostname(): string {
    return Deno.hostname();
  }

  facts(dir: string): MachineFacts {
    return machineFacts(dir);
  }

  boot(): string | undefined {
    try {
      return Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim() || undefined;
    } catch {
      return undefined;
    }
  }

  ownService(): Promise<string | undefined> {
    return unitOf();
  }

  nics(signal: AbortSignal): Promise<Nic[]> {
    return readNics(signal);
  }

  isLinkUp(nic: string): Promise<boolean> {
    return Deno.readTextFile(`/sys/class/net/${nic}/carrier`).then((text) => text.trim() === "1", () => false);
  }

  async routes(signal: AbortSignal): Promise<string> {
    const texts: string[] = [];
    for (const command of commands.showRoutes()) texts.push(await checked(command, { env: ENGLISH, signal }));
    return texts.join("");
  }

  async replyDetour(nic: string, ip: string, signal: AbortSignal): Promise<string | undefined> {
    const rules = await checked(commands.showRouting("rule", ip), { signal });
    return replyDetourIn(rules, await checked(commands.showRouting("route", ip), { signal }), nic, ip);
  }

  async addAddress(nic: string, ip: string, signal: AbortSignal, { detect = false } = {}): Promise<void> {
    const detected = detect && ip.includes(":");
    const command = commands.addAddress(nic, ip, detect);
    const nics = detected ? await this.nics(signal) : [];
    if (nics.some((one) => one.name === nic)) await notifyNeighbours(nic);
    const result = await exec(command, { env: ENGLISH, signal, brief: "change" });
    if (result.status !== 0) {
      // The message for an address that exists already differs between versions, so the state is checked instead.
      const there = (await this.nics(signal)).some((one) => one.name === nic && one.addresses.some(isHost(ip)));
      if (!there) throw commandFault(command, result);
    }
    if (detected) await awaitDetection(nic, ip, signal);
  }

  /**
   * Without `copies`, removes only host addresses (/32, /128), as `addAddress` creates them. An address with another
   * prefix is the server's own: a wrong configuration must not be able to cut the server off its network.
   */
  async removeAddress(ip: string, signal: AbortSignal, { copies = false } = {}): Promise<void> {
    for (const nic of await this.nics(signal)) {
      if (copies && !ip.includes(":") && nic.addresses.some((one) => one.ip === ip && one.prefix < 32)) {
        await checked(commands.removeSecondaryAddress(nic.name, ip), { env: ENGLISH, signal });
      }
      if (!nic.addresses.some(isHost(ip))) continue;
      const command = commands.removeAddress(nic.name, ip);
      const result = await exec(command, { env: ENGLISH, signal });
      if (result.status === 0) continue;
      const left = (await this.nics(signal)).some((one) => one.name === nic.name && one.addresses.some(isHost(ip)));
      if (left) throw commandFault(command, result);
    }
  }

  async discardsTraffic(nic: string, ip: string, signal: AbortSignal): Promise<boolean> {
    // IPv6 forwards by the setting for all interfaces. Linux 6.17 adds one for each.
    const settings = ip.includes(":")
      ? ["ipv6/conf/all/forwarding", `ipv6/conf/${nic}/force_forwarding`]
      : [`ipv4/conf/${nic}/forwarding`];
    const [forwards, isForced = "0"] = await Promise.all(settings.map((path) => readIfThere(`/proc/sys/net/${path}`)));
    return Number(forwards) === 0 && Number(isForced) === 0 && !await mayRedirect(this, [canonicalIp(ip)], signal);
  }

  removeAddressCommand(nic: string, ip: string): CommandLine {
    return ["sh", "-c", REMOVE_ADDRESS, "remove-address", ip, ...commands.removeAddress(nic, ip)];
  }

  whoHas(nic: string, ip: string, timeoutMs: number, signal: AbortSignal): Promise<string | null> {
    return whoHas(nic, ip, timeoutMs, signal);
  }

  announceAddress(nic: string, ip: string, signal: AbortSignal): Promise<boolean> {
    return announce(nic, ip, signal);
  }

  async ping(ip: string, timeoutMs: number, signal: AbortSignal): Promise<number | null> {
    const command = commands.ping(ip, timeoutMs);
    let result: ExecResult;
    try {
      result = await withDeadline(signal, timeoutMs, (both) => exec(command, { env: ENGLISH, signal: both }));
    } catch (error) {
      signal.throwIfAborted();
      if (isTimeout(error)) return null;
      throw error;
    }
    if (result.status === 0) return parsePing(result.stdout) ?? result.elapsedMs;
    // Status 1: no response. Status 2 includes an unreachable network, which counts as no response too.
    if (result.status === 1 || /unreachable|no route/i.test(result.stderr)) return null;
    const { message, symptom } = commandFault(command, result);
    throw new Fault(FAULT_CODES.internal, message, { symptom, uncertain: true });
  }

  exec(command: CommandLine, options: ExecOptions): Promise<ExecResult> {
    return this.runServiceCommand(command, options.signal) ?? exec(command, options);
  }

  watchdog(device: string): WatchdogDevice {
    return new WatchdogDevice(device);
  }

  async power(action: "shutdown" | "reboot", reason: string, withinMs: number): Promise<void> {
    await runPowerSteps(action, linuxPowerSteps(action, linuxPowerCommands(action, reason), SYSRQ_PATHS), withinMs);
  }

  powerCommands(action: "shutdown" | "reboot", reason: string): CommandLine[] {
    return [...linuxPowerCommands(action, reason), sysRqCommand(action, SYSRQ_PATHS)];
  }

  killMarked(mark: string, signal: AbortSignal): Promise<string[]> {
    return killMarked(mark, signal);
  }

  marked(mark: string, signal: AbortSignal): Promise<string[]> {
    return marked(mark, signal);
  }

  expectSwitch(signal: AbortSignal): Promise<void> {
    return this.#supervisor.expect(signal);
  }

  deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    return this.#supervisor.arm(plan);
  }
}

function isHost(ip: string): (address: NicAddress) => boolean {
  return (address) => address.ip === ip && address.prefix === (ip.includes(":") ? 128 : 32);
}
