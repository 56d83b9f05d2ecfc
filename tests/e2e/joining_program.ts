/** A new instance joins in place of a dead one. It runs in a network namespace where 10.0.0.0/16 is local. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { answers, command, failsOver, fileOf, logOf, withFleet } from "./fleet.ts";
import { allReady, until } from "./waiting.ts";

await withFleet(async (fleet) => {
  const servers = { server1: "10.0.1.10:29001", server2: "10.0.2.10:29001" };
  const [one, old] = await fleet.start(servers);
  const lostNothing = fleet.watch(one);
  await old.kill();
  await until("it is missed", async () => (await one.status())?.view.servers[1].status === "offline");

  // The image has the first file.
  const two = await fleet.add("server2", fileOf(servers), { ip: "10.0.2.77" });
  const path = join(two.folder, "notify");
  using systemd = Deno.listenDatagram({ transport: "unixpacket", path });
  Deno.env.set("NOTIFY_SOCKET", path);
  two.start();
  Deno.env.delete("NOTIFY_SOCKET");
  await until("it waits for a proof", async () => /not proven gone/.test(await logOf(two)));
  let told = "";
  systemd.receive().then(([bytes]) => told = new TextDecoder().decode(bytes), () => {});
  await until("its service counts as started meanwhile", () => told === "READY=1");
  assert.equal(await Deno.readTextFile(join(one.folder, "cluster.yaml")), fileOf(servers));
  await command(one, ["confirm-stopped", "server2", "--yes"]);
  await until("it is ready", async () => await allReady(one) && await allReady(two));
  assert.match(await Deno.readTextFile(join(one.folder, "cluster.yaml")), /10\.0\.2\.77/);
  assert.equal(await answers(two), false);
  await lostNothing();
  await failsOver(one, two);
});
