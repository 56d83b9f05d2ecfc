/**
 * A simulated machine whose state is a directory of files, for the sandbox and the tests:
 *
 *     nics/<nic>/mac               the hardware address
 *     nics/<nic>/addresses/<ip>    a file for each address
 *     nics/<nic>/link              "down": the NIC has no link
 *     neighbours/<ip>              the hardware address of another machine that has it
 *     announced                    a line for each address that was announced to the neighbours
 *     reach/<ip>                   exists: it answers pings; the content is the round trip in milliseconds
 *     services/<name>              the state of a service, or "paused"
 *     mounts/<path>                a mounted file system (`volumes.ts`)
 *     hostname                     the host name
 *     boot                         the number of boots so far; the first one writes nothing
 *     power                        written when the machine is turned off or rebooted
 *
 * Programs are real ones of the real machine; its addresses, services and power are never touched.
 *
 * @module
 */
import type { ExecResult } from "../exec_result.ts";
import { join } from "node:path";
import { delay } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { confirmStart } from "../../base/stalls.ts";
import { type CommandLine, exec } from "../exec.ts";
import { Supervisor } from "../linux/supervisor.ts";
import { entryNames, readIfThere, removeIfThere } from "../machine_files.ts";
import { CGROUPS, killMarked, marked } from "../marked_processes.ts";
import { healthByState, type Nic, type NicAddress, type ServiceHealth, type ServiceState } from "../machine_state.ts";
import type { DeadMansSwitch, Os, SwitchPlan } from "../os.ts";
import { ifThere, removeCommand, writeCommand } from "./commands.ts";
import { SimulatedVolumes } from "./volumes.ts";
import { WatchdogDevice } from "../watchdog.ts";
import { armSwitch, prepareSwitches } from "../windows/switch_start.ts";
import type { DroppedAddress, ServiceFence } from "../fencing.ts";
import { dropAddress, PAUSED, SimulatedFence } from "./fencing.ts";

const WINDOWS = Deno.build.os === "windows";
const SERVICE_STATES: readonly ServiceState[] = ["running", "stopped", "starting", "stopping", "failed", "missing"];

/** Runs when the simulated machine loses its power: terminates the agent's process, and nothing else. */
export type EndProcess = (action: "shutdown" | "reboot") => void;

/** The exit status of an agent whose machine was turned off, the same as after a SIGTERM. */
const POWERED_OFF_STATUS = 143;

/** A simulated machine, backed by a directory. */
export class SimulatedOs implements Os {
  readonly name = "simulated";
  readonly volumes: SimulatedVolumes;
  readonly cgroups = WINDOWS ? undefined : CGROUPS;
  readonly #fences = new Map<string, ServiceFence>();
  readonly #machine: string;
  /** The real service manager does not run a simulated machine's agent, so helpers need not leave its cgroup. */
  readonly #supervisor = new Supervisor(() => Promise.resolve(undefined));
  readonly #endProcess: EndProcess;

  /** `machine` is the absolute path of the directory. */
  constructor(machine: string, endProcess: EndProcess = () => Deno.exit(POWERED_OFF_STATUS)) {
    this.#machine = machine;
    this.volumes = new SimulatedVolumes(machine);
    this.#endProcess = endProcess;
  }

  hostname(): string {
    try {
      return Deno.readTextFileSync(join(this.#machine, "hostname")).trim();
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return "simulated";
      throw error;
    }
  }

  boot(): string {
    try {
      return Deno.readTextFileSync(join(this.#machine, "boot")).trim();
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return "1";
      throw error;
    }
  }

  async nics(signal: AbortSignal): Promise<Nic[]> {
    signal.throwIfAborted();
    const nics: Nic[] = [];
    for (const name of (await entryNames(join(this.#machine, "nics"))).sort()) {
      const mac = await readIfThere(join(this.#machine, "nics", name, "mac"));
      const ips = await entryNames(join(this.#machine, "nics", name, "addresses"));
      const link = await readIfThere(join(this.#machine, "nics", name, "link"));
      nics.push({
        name,
        mac: (mac ?? "").trim().toLowerCase(),
        addresses: ips.sort().map(hostAddress),
        ...(link === undefined ? {} : { link: link.trim() !== "down" }),
      });
    }
    signal.throwIfAborted();
    return nics;
  }

  async addAddress(nic: string, ip: string, signal: AbortSignal, { detect = false } = {}): Promise<void> {
    const known = (await this.nics(signal)).map((one) => one.name);
    if (!known.includes(nic)) {
      throw new Fault(FAULT_CODES.requestFailed, `can't add ${ip}: there is no network interface ${nic}`, {
        symptom: "not-on-server",
        remedy: `use an existing interface: ${known.join(", ") || "this machine has none"}`,
      });
    }
    if (detect && ip.includes(":") && await this.whoHas(nic, ip, 0, signal) !== null) {
      throw new Fault(FAULT_CODES.addressTaken, `another machine on the network of ${nic} already uses ${ip}`, {
        symptom: "address-taken",
        remedy: `remove ${ip} from that machine, or choose another address`,
      });
    }
    const directory = join(this.#machine, "nics", nic, "addresses");
    await Deno.mkdir(directory, { recursive: true });
    confirmStart(signal);
    Deno.writeTextFileSync(join(directory, fileName(ip)), "");
  }

  async removeAddress(ip: string, signal: AbortSignal): Promise<void> {
    for (const nic of await this.nics(signal)) {
      await removeIfThere(join(this.#machine, "nics", nic.name, "addresses", fileName(ip)));
    }
  }

  dropAddress(ip: string): DroppedAddress {
    return dropAddress(join(this.#machine, "nics"), fileName(ip));
  }

  discardsTraffic(): Promise<boolean> {
    return Promise.resolve(true);
  }

  removeAddressCommand(nic: string, ip: string): CommandLine {
    const file = join(this.#machine, "nics", fileName(nic), "addresses", fileName(ip));
    return removeCommand(file);
  }

  async whoHas(_nic: string, ip: string, timeoutMs: number, signal: AbortSignal): Promise<string | null> {
    const answer = (await readIfThere(join(this.#machine, "neighbours", fileName(ip))))?.trim();
    if (answer === undefined) await delay(timeoutMs, signal);
    signal.throwIfAborted();
    return answer ?? null;
  }

  async announceAddress(nic: string, ip: string, signal: AbortSignal): Promise<boolean> {
    confirmStart(signal);
    await Deno.writeTextFile(join(this.#machine, "announced"), `${nic} ${ip}\n`, { append: true });
    return true;
  }

  async ping(ip: string, timeoutMs: number, signal: AbortSignal): Promise<number | null> {
    const answer = await readIfThere(join(this.#machine, "reach", fileName(ip)));
    const roundTripMs = answer === undefined ? Infinity : Number(answer.trim() || "0");
    if (!(roundTripMs <= timeoutMs)) {
      await delay(timeoutMs, signal);
      return null;
    }
    await delay(roundTripMs, signal);
    return roundTripMs;
  }

  async serviceState(service: string, signal: AbortSignal): Promise<ServiceState> {
    signal.throwIfAborted();
    const state = (await readIfThere(this.#serviceFile(service)))?.trim() as ServiceState | typeof PAUSED | undefined;
    // Systemd also reports a paused unit as active.
    if (state === PAUSED) return "running";
    return state !== undefined && SERVICE_STATES.includes(state) ? state : "missing";
  }

  async serviceHealth(service: string, signal: AbortSignal): Promise<ServiceHealth> {
    return healthByState(service, await this.serviceState(service, signal));
  }

  async startService(service: string, signal: AbortSignal): Promise<void> {
    if (await this.serviceState(service, signal) === "missing") {
      throw new Fault(FAULT_CODES.requestFailed, `there is no service ${service} on this server`, {
        symptom: "not-on-server",
        remedy: "install the service or correct its name",
      });
    }
    confirmStart(signal);
    Deno.writeTextFileSync(this.#serviceFile(service), "running");
  }

  async stopService(service: string, signal: AbortSignal): Promise<void> {
    if (await this.serviceState(service, signal) === "missing") return;
    await Deno.writeTextFile(this.#serviceFile(service), "stopped");
  }

  serviceFence(service: string): ServiceFence {
    if (!this.#fences.has(service)) this.#fences.set(service, new SimulatedFence(this.#serviceFile(service)));
    return this.#fences.get(service)!;
  }

  stopServiceCommand(service: string): CommandLine {
    // A missing service stays missing: the file is only written when it exists.
    if (WINDOWS) return ifThere(this.#serviceFile(service), "echo", "stopped", ">");
    return ["sh", "-c", 'test ! -e "$1" || printf stopped >"$1"', "stop-service", this.#serviceFile(service)];
  }

  exec(
    command: CommandLine,
    options: { env?: Record<string, string>; cwd?: string; stdin?: string; signal: AbortSignal },
  ): Promise<ExecResult> {
    return exec(command, options);
  }

  /**
   * The same as on Linux, below the machine's directory: `dev/watchdog`, `sys/watchdog0/timeout`, and the program
   * `wdctl`.
   */
  watchdog(device: string): WatchdogDevice {
    const [dev, sys, wdctl] = [join(this.#machine, "dev"), join(this.#machine, "sys"), join(this.#machine, "wdctl")];
    return new WatchdogDevice(device, { dev, sys, wdctl });
  }

  async power(action: "shutdown" | "reboot", reason: string): Promise<void> {
    await Deno.writeTextFile(join(this.#machine, "power"), `${JSON.stringify({ action, reason })}\n`);
    await Deno.writeTextFile(join(this.#machine, "boot"), String(Number(this.boot()) + 1));
    this.#endProcess(action);
  }

  /** The commands do nothing once this simulated boot has ended, because a real switch would not survive a reboot. */
  powerCommands(action: "shutdown" | "reboot", reason: string): CommandLine[] {
    const [boot, power] = [String(Number(this.boot()) + 1), `${JSON.stringify({ action, reason })}\n`];
    return [writeCommand(join(this.#machine, "boot"), boot, join(this.#machine, "power"), power)];
  }

  killServiceCommand(service: string): CommandLine {
    return this.stopServiceCommand(service);
  }

  /** Programs are real ones, so their processes are. */
  killMarked(mark: string, signal: AbortSignal): Promise<string[]> {
    return killMarked(mark, signal);
  }

  marked(mark: string, signal: AbortSignal): Promise<string[]> {
    return marked(mark, signal);
  }

  async prepareSwitches(dir: string): Promise<void> {
    if (WINDOWS) await prepareSwitches(dir);
  }

  deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    if (WINDOWS) return armSwitch(plan);
    // Addresses are files here, so the supervisor must use their commands instead of netlink.
    return this.#supervisor.arm({ ...plan, resources: plan.resources.map(({ ip: _, ...resource }) => resource) });
  }

  #serviceFile(service: string): string {
    return join(this.#machine, "services", fileName(service));
  }
}

function hostAddress(ip: string): NicAddress {
  return { ip, prefix: ip.includes(":") ? 128 : 32 };
}

/** Names become file names, and must not lead out of the machine's directory. */
function fileName(name: string): string {
  if (name === "" || name === "." || name === ".." || /[/\\\0]/.test(name)) {
    throw new Fault(
      FAULT_CODES.requestFailed,
      `${JSON.stringify(name)} is not a valid name for a service, address or device on a simulated machine: ` +
        "the name must be usable as a file name",
      { symptom: "not-on-server" },
    );
  }
  return name;
}
