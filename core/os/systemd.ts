/**
 * Services under systemd.
 *
 * @module
 */
import { checked, commandFault } from "./checked.ts";
import { type CommandLine, exec } from "./exec.ts";
import * as commands from "./linux_commands.ts";
import { parseServiceState } from "./linux_output.ts";
import type { ServiceState } from "./machine_state.ts";
import type { ServiceControl } from "./service_control.ts";

/** Its messages are parsed, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };

/** The service manager of Linux. */
export class Systemd implements ServiceControl {
  async serviceState(service: string, signal: AbortSignal): Promise<ServiceState> {
    return parseServiceState(await checked(commands.showService(service), { env: ENGLISH, signal }));
  }

  async startService(service: string, signal: AbortSignal): Promise<void> {
    await checked(commands.changeService("start", service), { env: ENGLISH, signal });
  }

  async stopService(service: string, signal: AbortSignal): Promise<void> {
    const command = commands.changeService("stop", service);
    const result = await exec(command, { env: ENGLISH, signal });
    if (result.status === 0) return;
    const state = await this.serviceState(service, signal);
    if (!["stopped", "failed", "missing"].includes(state)) throw commandFault(command, result);
  }

  stopServiceCommand(service: string): CommandLine {
    return commands.changeService("stop", service);
  }

  killServiceCommand(service: string): CommandLine {
    return commands.killService(service);
  }
}
