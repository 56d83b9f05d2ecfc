/**
 * Reads the state of a systemd unit or Windows service, for the `service` resource and its monitor.
 *
 * @module
 */
import type { ServiceHealth } from "../../core/os/machine_state.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";

/** Options of `service`. */
export interface ServiceOptions {
  service: string;
  startOnStandby?: boolean;
  lateCleanup?: boolean;
  readyOn?: "start" | "check";
}

/** Returns the health of the service. */
export async function serviceHealth(
  { options: { service }, os, signal }: PluginContext<ServiceOptions>,
): Promise<ServiceHealth> {
  if (os.serviceHealth) return await os.serviceHealth(service, signal);
  const detail = await os.serviceState(service, signal);
  const isChanging = detail === "starting" || detail === "stopping";
  return { state: detail === "running" ? detail : isChanging ? "changing" : "down", detail, restarts: 0 };
}

/** Describes the health for messages, naming the unit that it refers to. */
export function healthText(service: string, { unit = service, detail }: ServiceHealth): string {
  const isItself = unit === service || unit === `${service}.service`;
  return isItself ? `the service ${service} is ${detail}` : `the unit ${unit} of the service ${service} is ${detail}`;
}
