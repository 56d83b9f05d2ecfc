/**
 * Run by `floating_namespace_test.ts` in namespaces of its own: this server, another one and a client on one switch,
 * with real ARP and neighbour discovery. Prints what it saw as JSON.
 */
import { LinuxOs } from "../../../core/os/linux/mod.ts";
import { activateContext, createContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { Fault } from "../../../core/base/fault.ts";
import monitor from "../../../plugins/floating-ip/monitor.ts";
import resource from "../../../plugins/floating-ip/resource.ts";

const signal = AbortSignal.timeout(50_000);
const os = new LinuxOs();
const warnings: string[] = [];

async function run(...command: [string, ...string[]]): Promise<string> {
  const { status, stdout, stderr } = await os.exec(command, { signal });
  if (status !== 0) throw new Error(`${command.join(" ")}: ${stderr}`);
  return stdout;
}

/** Our NIC is `nic-a`, that of the other server `nic-b` in `b`, and that of the client `nic-c` in `c`. */
async function build(): Promise<void> {
  await run("ip", "link", "set", "lo", "up");
  for (const name of ["switch", "b", "c"]) await run("ip", "netns", "add", name);
  await run("ip", "-n", "switch", "link", "add", "br0", "type", "bridge");
  await run("ip", "-n", "switch", "link", "set", "br0", "up");
  for (const [index, name] of ["a", "b", "c"].entries()) {
    const [nic, port] = [`nic-${name}`, `port-${name}`];
    await run("ip", "link", "add", nic, "type", "veth", "peer", "name", port, "netns", "switch");
    await run("ip", "-n", "switch", "link", "set", port, "master", "br0", "up");
    if (name !== "a") await run("ip", "link", "set", nic, "netns", name);
    const ip = ["ip", ...(name === "a" ? [] : ["-n", name])] as [string, ...string[]];
    await run(...ip, "addr", "add", `192.0.2.${index + 1}/24`, "dev", nic);
    await run(...ip, "addr", "add", `fd00:2::${index + 1}/64`, "dev", nic, "nodad");
    await run(...ip, "link", "set", nic, "up");
  }
}

function context(options: Record<string, unknown>): PluginContext<never> {
  return createContext({
    options: options as never,
    name: "fip1",
    server: "server1",
    signal,
    log: { debug() {}, info() {}, warn: (message) => void warnings.push(message) },
    os,
    ec2: () => Promise.reject(new Error("there is none")),
    imds: {} as never,
  });
}

const block = (ip: string) => `${ip}/${ip.includes(":") ? 128 : 32}`;
const macOf = async (...where: string[]) => JSON.parse(await run("ip", ...where))[0].address as string;
const clientKnows = async (ip: string) =>
  (JSON.parse(await run("ip", "-n", "c", "-j", "neigh", "show", "to", ip) || "[]")[0]?.lladdr ?? null) as string | null;
/**
 * A client program. It connects to a closed port until the connection is refused, which proves that the address is
 * reachable, and prints how many milliseconds that took.
 */
const CLIENT_PROBE = `
import { connectTcp } from ${JSON.stringify(import.meta.resolve("../../../core/base/connect.ts"))};
const startedAt = performance.now();
let reached = false;
for (let attempt = 0; attempt < 60 && !reached; attempt++) {
  try {
    (await connectTcp(Deno.args[0], 9, AbortSignal.timeout(300))).close();
  } catch (error) {
    reached = error instanceof Deno.errors.ConnectionRefused;
  }
}
console.log(reached ? performance.now() - startedAt : Infinity);
`;
/** Returns the milliseconds until the client can reach `ip`. */
async function reached(ip: string): Promise<number> {
  const printedMs = await run("ip", "netns", "exec", "c", Deno.execPath(), "eval", CLIENT_PROBE, ip);
  return Number(printedMs);
}

await build();
const own = await macOf("-j", "link", "show", "nic-a");
const other = await macOf("-n", "b", "-j", "link", "show", "nic-b");
const seen: Record<string, unknown> = {};
for (const [family, ip] of [["four", "192.0.2.20"], ["six", "fd00:2::20"]] as const) {
  const options = { ip, probe: 500, force: false, announcements: 2 };
  const activate = () => resource.activate(activateContext(context(options), "failover", 2));
  const check = () => monitor.check(context({ ip, link: true }));
  const nodad = family === "six" ? ["nodad"] : [];
  await run("ip", "-n", "b", "addr", "add", block(ip), "dev", "nic-b", ...nodad);
  const observed: Record<string, unknown> = seen[family] = {};
  observed.before = await reached(ip) < 5_000;
  observed.whoHas = await os.whoHas("nic-a", ip, 500, signal) === other;
  observed.nobody = await os.whoHas("nic-a", ip.replace(/20$/, "99"), 300, signal);
  const refused = await activate().then(
    () => "activated",
    (error) => error instanceof Fault ? error.code : String(error),
  );
  observed.refused = refused;
  // The kernel's own duplicate address detection, which exists only for IPv6.
  if (family === "six") {
    const detected = os.addAddress("nic-a", ip, signal, { detect: true });
    observed.detected = await detected.then(
      () => "added",
      (error) => error instanceof Fault ? error.code : String(error),
    );
  }
  observed.left = (await os.nics(signal)).flatMap((nic) => nic.addresses).some((address) => address.ip === ip);
  await run("ip", "-n", "b", "addr", "del", block(ip), "dev", "nic-b");
  observed.stale = await clientKnows(ip) === other;
  await activate();
  observed.told = await clientKnows(ip) === own;
  observed.reachedSoon = await reached(ip) < 1_000;
  observed.monitor = (await check()).status;
  await run("ip", "-n", "switch", "link", "set", "port-a", "down");
  observed.unplugged = (await check()).code;
  await run("ip", "-n", "switch", "link", "set", "port-a", "up");
  const watch = new AbortController();
  const losses = monitor.events!({ ...context({ ip }), signal: watch.signal })[Symbol.asyncIterator]();
  const loss = losses.next();
  const [guard] = (await resource.stopPlan!(context(options))).stop!;
  if (family === "four") await run(...guard as [string, ...string[]]);
  else await resource.deactivate(deactivateContext(context(options), "stop"));
  observed.gone = (await check()).code;
  observed.lossReported = !(await loss).done;
  watch.abort();
  await losses.next();
}
// Linux keeps a hardware address that it has learnt within the last second, unless a gratuitous ARP names another.
const fresh = "192.0.2.30";
await run("ip", "netns", "exec", "c", "sh", "-c", "echo 6000 >/proc/sys/net/ipv4/neigh/nic-c/locktime");
await run("ip", "-n", "c", "neigh", "add", fresh, "lladdr", other, "dev", "nic-c", "nud", "reachable");
const once = { ip: fresh, probe: 50, force: false, announcements: 1 };
await resource.activate(activateContext(context(once), "move", 3));
seen.toldAtOnce = await clientKnows(fresh) === own;
// Without duplicate address detection the kernel announces nothing.
const forced = "fd00:2::30";
await run("ip", "-n", "c", "neigh", "add", forced, "lladdr", other, "dev", "nic-c", "nud", "reachable");
await resource.activate(activateContext(context({ ...once, ip: forced, force: true }), "move", 4));
seen.toldByForce = await clientKnows(forced) === own;
seen.source = JSON.parse(await run("ip", "-j", "route", "get", "fd00:2::31"))[0].prefsrc !== forced;
const discards = () => Promise.all([fresh, forced].map((ip) => os.discardsTraffic("nic-a", ip, signal)));
await run("sh", "-c", "cd /proc/sys/net && echo 0 >ipv4/ip_forward && echo 0 >ipv6/conf/all/forwarding");
seen.discards = await discards();
await run("sh", "-c", "cd /proc/sys/net && echo 1 >ipv4/ip_forward && echo 1 >ipv6/conf/all/forwarding");
seen.routerDiscards = await discards();
// iproute2 before 5.16 does not know `use`.
const real = await Deno.realPath((await run("sh", "-c", "command -v ip")).trim());
await Deno.copyFile(real, "/run/ip");
await Deno.writeTextFile("/run/old", `#!/bin/sh\ncase "$* " in *" use "*) exit 255 ;; esac\nexec /run/ip "$@"\n`, {
  mode: 0o700,
});
await run("mount", "--bind", "/run/old", real);
await run("ip", "-n", "b", "addr", "add", "fd00:2::40/128", "dev", "nic-b", "nodad");
seen.oldTools = await os.whoHas("nic-a", "fd00:2::40", 500, signal) === other;
seen.warnings = warnings;
await Deno.stdout.write(new TextEncoder().encode(`${JSON.stringify(seen)}\n`));
