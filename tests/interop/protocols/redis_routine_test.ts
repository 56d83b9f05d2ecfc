/** Routine administration of a `redis` resource under real agents. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FLAVORS } from "./redis_server.ts";
import { move, Site } from "./redis_site.ts";

for (const flavor of FLAVORS) {
  Deno.test(`${flavor}: a restricted Redis keeps its data through a restart, a new password and a move`, async () => {
    await using site = await Site.create(flavor);
    const settings = ["databases 1", "rename-command CONFIG SETTINGS", "min-replicas-to-write 1"];
    for (const server of site.servers) await server.restart(...settings);
    const [a, b] = await site.run();
    await a.cli("set", "first", "1");
    await site.settled();
    await a.restart(...settings);
    await site.serves(b);
    await site.settled();

    for (const server of [a, b]) await server.cli("acl", "setuser", "baton", "resetpass", ">another");
    await site.until("the login is refused", () => b.machine.log().includes("WRONGPASS"));
    for (const server of [a, b]) {
      await Deno.writeTextFile(join(server.directory, "password"), "another");
      await server.cli("client", "kill", "user", "baton");
    }
    await site.settled();
    assert.ok(b.holdsAddress);

    // Only the handover can deliver this write, and a full Redis refuses the stamp.
    site.lagMs = Infinity;
    await b.cli("set", "second", "1");
    for (const server of [a, b]) await server.cli("settings", "set", "maxmemory", "1");
    const { success, text } = await move(b, a, "--force");
    assert.ok(success, text);
    await site.serves(a);
    assert.equal(await a.cli("exists", "first", "second"), "2");
  });
}
