import { until, withDeadline } from "../../base/deadline.ts";
import { checked } from "../checked.ts";
import { exec } from "../exec.ts";
import { killMarked, marked } from "../marked_processes.ts";
import type { MachineFacts, Os } from "../os.ts";
import { endMachine } from "../power.ts";
import type { StopOptions } from "../service_control.ts";
import { addAddress, nics, removeAddress, whoHas } from "./addresses.ts";
import type { BuiltIn } from "./built_in.ts";
import { END_MACHINE } from "./last_resort.ts";
import { bootId, machineFacts } from "./machine.ts";
import { ping } from "./ping.ts";
import { powerSteps } from "./power.ts";
import { dependentServices, selfStarts, serviceHealth, serviceState, startService, stopService } from "./services.ts";
import { armSwitch, prepareSwitches } from "./switch_start.ts";
import { WindowsVolumes } from "./volumes.ts";

/** The time limit for reading the facts of this machine while it starts, in milliseconds. */
const FACTS_MS = 20_000;

/** Windows Server 2016 or later. */
export class WindowsOs implements Os {
  readonly name = "windows";
  readonly volumes = new WindowsVolumes();
  readonly hostname = Deno.hostname;
  readonly boot = bootId;
  readonly nics = nics;
  readonly addAddress = addAddress;
  readonly removeAddress = removeAddress;
  readonly whoHas = whoHas;
  readonly ping = ping;
  readonly serviceState = serviceState;
  readonly selfStarts = selfStarts;
  readonly serviceHealth = serviceHealth;
  readonly dependentServices = dependentServices;
  readonly startService = startService;
  readonly stopService = stopService;
  readonly exec = exec;
  readonly marked = marked;
  readonly killMarked = killMarked;
  readonly prepareSwitches = prepareSwitches;
  readonly deadMansSwitch = armSwitch;

  /** If they are not known, a state that was written where they were counts as one of another machine. */
  facts(dir: string): Promise<MachineFacts> {
    const read = (signal: AbortSignal) => until(machineFacts(dir), signal);
    return withDeadline(new AbortController().signal, FACTS_MS, read).catch(() => ({}));
  }

  routes(signal: AbortSignal): Promise<string> {
    return checked(["route.exe", "print"], { signal });
  }

  /** Windows announces an address when it is added, and has no function that repeats it. */
  announceAddress(_nic: string, _ip: string, signal: AbortSignal): Promise<boolean> {
    signal.throwIfAborted();
    return Promise.resolve(false);
  }

  removeAddressCommand(_nic: string, ip: string): BuiltIn {
    return ["baton:remove-address", ip];
  }

  stopServiceCommand(service: string, { keepsLeftovers }: StopOptions = {}): BuiltIn {
    return [keepsLeftovers ? "baton:stop-service-only" : "baton:stop-service", service];
  }

  killServiceCommand(service: string): BuiltIn {
    return ["baton:kill-service", service];
  }

  watchdog(): null {
    return null;
  }

  powerCommands(action: "shutdown" | "reboot"): [string, string][] {
    return [[END_MACHINE, action]];
  }

  async power(action: "shutdown" | "reboot", _reason: string, withinMs: number): Promise<void> {
    await endMachine(action, powerSteps(action), withinMs);
  }
}
