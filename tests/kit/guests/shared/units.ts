/** Queries a guest's systemd about its units. */
import type { Guest } from "../guest.ts";

/** Returns a property of a unit. */
export async function unitProperty(guest: Guest, unit: string, property: string): Promise<string> {
  return (await guest.run(`systemctl show --value -p ${property} ${unit}`)).trim();
}

/** Waits until a unit is active with another invocation ID than `before`, and returns the new one. */
export async function waitForRestart(guest: Guest, unit: string, before = ""): Promise<string> {
  const invocation = `systemctl show --value -p InvocationID ${unit}`;
  await guest.up(`systemctl -q is-active ${unit} && [ "$(${invocation})" != "${before}" ]`);
  return await unitProperty(guest, unit, "InvocationID");
}
