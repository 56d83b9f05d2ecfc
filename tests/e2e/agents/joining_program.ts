/** A new instance joins in place of a dead one. It runs in a network namespace where 10.0.0.0/16 is local. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { until as bounded } from "../../../core/base/deadline.ts";
import { answers, command, failsOver, fileOf, withFleet } from "./fleet.ts";
import { allReady } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";

await withFleet(async (fleet) => {
  const servers = { server1: "10.0.1.10:29001", server2: "10.0.2.10:29001" };
  const [one, old] = await fleet.start(servers);
  const lostNothing = fleet.watch(one);
  await old.kill();
  await until("it is missed", async () => (await one.status())?.view.servers[1].status === "offline");

  // The machine image contains the original configuration.
  const path = join(old.directory, "notify");
  const systemd = Deno.listenDatagram({ transport: "unixpacket", path });
  const two = await fleet.add("server2", fileOf(servers), { ip: "10.0.2.77", env: { NOTIFY_SOCKET: path } });
  two.start();
  await until(
    "it waits for a proof",
    () => /baton confirm-stopped server2 --yes/.test(two.log()),
  );
  const [notification] = await bounded(systemd.receive(), AbortSignal.timeout(20_000)).finally(() => systemd.close());
  assert.equal(new TextDecoder().decode(notification), "READY=1");
  assert.equal(await Deno.readTextFile(join(one.directory, "cluster.yaml")), fileOf(servers));
  await command(one, ["confirm-stopped", "server2", "--yes"]);
  await until("it is ready", async () => await allReady(one) && await allReady(two));
  assert.match(await Deno.readTextFile(join(one.directory, "cluster.yaml")), /10\.0\.2\.77/);
  assert.equal(await answers(two), false);
  await lostNothing();
  await failsOver(one, two);
});
