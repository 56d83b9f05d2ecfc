/** A power loss while the EC2 API does not respond, for one group with `bgp` and one with `aws-vip`. */
import assert from "node:assert/strict";
import { ensureTools, whyUnsupported } from "../../kit/tools.ts";
import { lacks } from "../../kit/needs.ts";
import { RoutedLab, SERVERS, VIP } from "./routed_lab.ts";

const ignore = lacks("bgp beside aws-vip", "root on Linux", whyUnsupported() === undefined);
// The processes that hold the namespaces are killed by PID and never awaited, which the sanitizers would report.
const options = { ignore, sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "bgp fails over while EC2 does not respond; aws-vip reports why it waits, and follows later",
  options,
  async () => {
    await ensureTools({ ip: "iproute2", nft: "nftables", ping: "iputils-ping", bird: "bird2", vtysh: "frr" });
    await using lab = await RoutedLab.make(Deno.env.get("BATON_TIMING") ?? "standard");
    const toggleEc2 = await lab.startEc2();
    await lab.startRouter();
    for (const server of SERVERS) {
      await Deno.mkdir(`${lab.directory}/${server}/bird`);
      await lab.include(server);
      await lab.startBird(server);
      lab.cluster.host(server).start();
    }
    const logs = (servers: readonly string[]) => servers.map((name) => lab.cluster.host(name).log());
    const [activeServer, ...others] = SERVERS;
    await lab.until("all sessions are up", () => lab.hasBfd(SERVERS));
    for (const group of ["web", "byApi"]) {
      const isOnline = (servers: readonly string[]) => logs(servers).join().includes(`${group} is online`);
      await lab.until(`${group} is online`, () => isOnline(SERVERS));
      // On a busy machine the first server may start too late to get the group.
      await lab.until(`${group} is on ${activeServer}`, async () => {
        if (!isOnline([activeServer])) await lab.baton(activeServer, "move", group, activeServer);
        return isOnline([activeServer]);
      });
    }
    const before = logs(others);
    const newLogText = () => logs(others).map((text, at) => text.slice(before[at]!.length)).join("");
    const waitForLog = (text: RegExp) => lab.until(`${text}`, () => text.test(newLogText()));

    await toggleEc2();
    let fromMs = performance.now();
    await lab.network.powerOff(activeServer);
    await lab.until("the route has moved", async () => (await lab.routedTo()).some((name) => name !== activeServer));
    console.log(`figure: EC2 is silent: bgp is routed after ${Math.round(performance.now() - fromMs)} ms`);
    await lab.network.run("router", ["ping", "-c", "1", "-w", "30", VIP]);
    await waitForLog(/awsvip1.*ReplaceRoute.*timed out/);
    await waitForLog(/Monitor vipw1 is normal/);
    assert.doesNotMatch(newLogText(), /byApi is online/);
    assert.equal((await lab.routedTo()).length, 1);

    await toggleEc2();
    fromMs = performance.now();
    await waitForLog(/byApi is online/);
    console.log(`figure: EC2 is back: aws-vip is online after ${Math.round(performance.now() - fromMs)} ms`);
  },
);
