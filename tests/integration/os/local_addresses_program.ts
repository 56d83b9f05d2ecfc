/**
 * Run by `local_addresses_namespace_test.ts` in namespaces of its own, where nothing but Baton configures a second
 * address. Prints as JSON what a client and the monitor of each address type saw.
 */
import { LinuxOs } from "../../../core/os/linux/mod.ts";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import { createBench, EIP, ENI, VIP, VPC } from "../conformance/bench.ts";

const signal = AbortSignal.timeout(50_000);
const os = new LinuxOs();
const succeeds = async (line: string) => (await os.exec(["sh", "-ec", line], { signal })).status === 0;
const run = async (line: string) => {
  if (!await succeeds(line)) throw new Error(`failed: ${line}`);
};

await run(`ip netns add client
  ip link add eth0 address 02:00:00:00:00:0a type veth peer name wire netns client
  ip address add 10.0.0.10/24 dev eth0; ip link set eth0 up
  ip -n client address add 10.0.0.99/24 dev wire; ip -n client link set wire up`);

const TYPES = {
  "aws-eip": { ip: "10.0.0.50", options: { allocation: EIP, eni: ENI, privateIp: "10.0.0.50" } },
  "aws-secondary-ip": { ip: "10.0.0.51", options: { ip: "10.0.0.51", eni: ENI } },
  "aws-vip": { ip: VIP, options: { ip: VIP, vpc: VPC, eni: ENI, sourceDestCheck: "warn" } },
  "floating-ip": { ip: "10.0.0.52", options: { ip: "10.0.0.52", probe: 50, announcements: 1, link: true } },
};

const seen: Record<string, unknown> = {};
for (const [type, { ip, options }] of Object.entries(TYPES)) {
  await using bench = await createBench();
  const { default: resource } = await import(`../../../plugins/${type}/resource.ts`);
  const { default: monitor } = await import(`../../../plugins/${type}/monitor.ts`);
  const context = () => ({ ...bench.context(options), os });
  const start = () => resource.activate(activateContext(context(), "start", 1));
  const check = async () => await monitor.check(context()).then(({ status, symptom }) => symptom ?? status);
  // A VPC delivers the packets to the ENI, whether or not the server answers ARP for their address.
  const answers = () =>
    succeeds(`ip -n client route replace ${ip}/32 via 10.0.0.10; ip netns exec client ping -c 1 -W 0.5 ${ip}`);
  const link = (state: string) => run(`ip -n client link set wire ${state}; sleep 1.2`);

  await resource.prepare(context());
  const before = [await answers(), await resource.standbyFault(context()) ?? "ready"];
  await link("down");
  const unlinked = await resource.standbyFault(context());
  await start();
  await link("up");
  const started = [await answers(), await check()];
  await run(`ip address del ${ip}/32 dev eth0`);
  const removed = [await answers(), await check()];
  await resource.deactivate(deactivateContext(context(), "stop"));
  await start();
  seen[type] = { before, unlinked, started, removed, restarted: [await answers(), await check()] };
  await resource.deactivate(deactivateContext(context(), "stop"));
}
console.log(JSON.stringify(seen));
