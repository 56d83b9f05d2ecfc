/** Connects guests to the mock of AWS, so that they take it for their region. */
import type { Sandbox, Topology } from "../../../sandbox/mod.ts";
import type { Guest } from "./guest.ts";
import { hardwareAddress } from "./network.ts";

/** Returns a topology whose servers have the hardware addresses and IP addresses of these guests, in order. */
export function withGuests(topology: Topology, guests: readonly Guest[]): Topology {
  let text = JSON.stringify(topology);
  for (const [index, { mac, privateIp }] of topology.servers.entries()) {
    const { number, ip } = guests[index]!;
    text = text.replaceAll(mac, hardwareAddress("interconnect", number)).replaceAll(`"${privateIp}"`, `"${ip}"`);
  }
  return JSON.parse(text);
}

/** Gives the mock's endpoints to all services of a guest, among them the agent and the lab's shell. Survives a reboot. */
export async function useSandbox(guest: Guest, sandbox: Sandbox): Promise<void> {
  const variables = Object.entries(sandbox.env(guest.name)).map(([name, value]) => `Environment=${name}=${value}\n`);
  await guest.writeAll({
    "/etc/systemd/system/service.d/sandbox.conf": `[Service]\n${variables.join("")}`,
    // Like an EC2 instance. A container inherits this setting, and with it Baton changes no route early.
    "/etc/systemd/system/no-forwarding.service": `[Unit]\nBefore=baton.service
[Service]\nType=oneshot\nExecStart=sh -c "echo 0 >/proc/sys/net/ipv4/ip_forward"\n`,
  });
  await guest.run("systemctl daemon-reload");
  await guest.enable("no-forwarding");
}
