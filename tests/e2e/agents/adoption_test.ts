/** Real agents that are installed beside a running service. */
import assert from "node:assert/strict";
import { noteInstallation } from "../../../core/agent/groups/preexisting.ts";
import { contains } from "./facts.ts";
import { openPair, problemsOf } from "./pair.ts";
import { until } from "../../kit/wait.ts";

const GROUPS = () => "groups: { orders: { resources: { db: { type: service, service: db } } } }";

for (const [running, keeper] of [[["server2"], "server2"], [["server1", "server2"], "server1"]]) {
  Deno.test(`adoption: a service that runs on ${running.join(" and ")} stays up on ${keeper}`, async () => {
    await using pair = await openPair("", "{ detection: 6s }", GROUPS);
    const file = (server) => `${pair.directory}/${server}/machine/services/db`;
    const waitForStatus = (server, pattern) =>
      until(`${server} says ${pattern}`, async () => pattern.test((await pair.host(server).ask("status")).answer));
    const seen = new Set<string>();
    const watch = setInterval(() => seen.add(Deno.readTextFileSync(file(keeper)).trim()), 5);
    try {
      for (const server of ["server1", "server2"]) {
        Deno.writeTextFileSync(file(server), running.includes(server) ? "running" : "stopped");
      }
      for (const server of ["server1", "server2"]) {
        assert.ok(
          await noteInstallation({ stateDir: `${pair.directory}/${server}/state`, groups: [{ name: "orders" }] }),
        );
      }
      pair.host("server2").start();
      const unmanaged = { kind: "service-unmanaged", subject: { name: "orders" }, facts: { servers: ["server2"] } };
      await until(
        "server2 reports the unmanaged service",
        async () => contains(await problemsOf(pair.host("server2")), unmanaged),
      );
      assert.equal(Deno.readTextFileSync(file("server2")), "running");
      pair.host("server1").start();
      await waitForStatus("server1", new RegExp(`orders +online +${keeper}`));
      assert.ok(!seen.has("stopped"), await pair.logs());
      const other = keeper === "server1" ? "server2" : "server1";
      assert.equal(Deno.readTextFileSync(file(other)).trim(), "stopped");

      // From now on Baton manages the service, so the dead man's switch of a killed agent stops it.
      await pair.host(keeper).kill();
      await waitForStatus(other, new RegExp(`orders +online +${other}`));
      assert.equal(Deno.readTextFileSync(file(keeper)).trim(), "stopped");
    } finally {
      clearInterval(watch);
    }
  });
}
