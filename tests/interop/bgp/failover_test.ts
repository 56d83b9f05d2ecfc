/** The type `bgp` with the real BIRD, against FRR as an independent router. */
import assert from "node:assert/strict";
import { ensureTools, whyUnsupported } from "../../kit/tools.ts";
import { lacks } from "../../kit/needs.ts";
import { RoutedLab, SERVERS, VIP } from "./routed_lab.ts";

const ignore = lacks("bgp", "root on Linux", whyUnsupported() === undefined);
/** `standard` allows for a busy machine. The figures in docs/types.md were measured with `BATON_TIMING=fast`. */
const TIMING = Deno.env.get("BATON_TIMING") ?? "standard";

// The processes that hold the namespaces are killed by PID and never awaited, which the sanitizers would report.
const options = { ignore, sanitizeOps: false, sanitizeResources: false };

Deno.test("bgp: the router follows the group, and no API is called", options, async (test) => {
  await ensureTools({ ip: "iproute2", nft: "nftables", ping: "iputils-ping", bird: "bird2", vtysh: "frr" });
  await using lab = await RoutedLab.make(TIMING);
  const { network } = lab;
  // An agent briefly caches its latest findings.
  const finds = (server: string, text: RegExp) =>
    lab.until(`${text}`, async () => text.test(await lab.baton(server, "check", "--here", "--server", server)));
  /** Waits until the router sends the VIP to these servers, and returns the time since `fromMs`. */
  const routed = async (fromMs: number, ...servers: string[]) => {
    await lab.until(`the route leads to ${servers}`, async () => `${await lab.routedTo()}` === `${servers}`);
    const tookMs = Math.round(performance.now() - fromMs);
    if (servers.length > 0) await network.run("router", ["ping", "-c", "1", "-w", "30", VIP]);
    return tookMs;
  };
  const isReady = async (servers: readonly string[]) =>
    await lab.hasBfd(servers) && /online/.test(await lab.baton(servers[0]!, "status"));

  await test.step("check reports what is missing: BIRD, the line in its file, a session", async () => {
    await finds("server1", /BIRD is not responding/);
    for (const server of SERVERS) await lab.startBird(server);
    lab.cluster.host("server1").start();
    await finds("server1", /add this line to bird.conf/);
    for (const server of SERVERS) await lab.include(server);
    await lab.birdc("server1", "configure");
    await finds("server1", /no BGP session with 10\.0\.0\.254/);
  });

  await test.step("only the active server announces the address", async () => {
    await lab.startRouter();
    for (const server of SERVERS.slice(1)) lab.cluster.host(server).start();
    await routed(0, "server1");
    await lab.until("all sessions are up", () => isReady(SERVERS));
    await finds("server3", /BIRD has a BGP session with 10\.0\.0\.254/);
    assert.deepEqual(await lab.routedTo(), ["server1"]);
  });

  await test.step("the dead man's switch of a killed agent withdraws it", async () => {
    const injectedAtMs = performance.now();
    await lab.cluster.host("server1").kill();
    console.log(
      `figure: kill -9 of the agent: routed to the next server after ${await routed(injectedAtMs, "server2")} ms`,
    );
    lab.cluster.host("server1").start();
    await lab.until("the agent is back", () => isReady(SERVERS));
  });

  await test.step("BFD withdraws it after a loss of power, before the next server announces it", async () => {
    const injectedAtMs = performance.now();
    await network.powerOff("server2");
    const [withdrawnMs, routedMs] = [await routed(injectedAtMs), await routed(injectedAtMs, "server1")];
    console.log(
      `figure: power loss: withdrawn after ${withdrawnMs} ms, routed to the next server after ${routedMs} ms`,
    );
  });

  await test.step("the monitor notices that BIRD hangs, and the group moves to a multihop session", async () => {
    await lab.until(
      "the monitor is content",
      async () => /vipw1 is normal/.test(await lab.baton("server1", "journal")),
    );
    await lab.hangBird("server1");
    await routed(0, "server3");
    assert.match(await lab.baton("server1", "journal"), /Monitor vipw1 .*BIRD did not respond within/);
  });
});
