/** Many switchovers of the `redis` resource under load. */
import assert from "node:assert/strict";
import { ADDRESS, FLAVORS } from "./redis_server.ts";
import { move, Site } from "./redis_site.ts";

for (const flavor of FLAVORS) {
  Deno.test(`${flavor}: 20 switchovers among three servers lose no acknowledged write`, async () => {
    await using site = await Site.create(flavor, "abc");
    const servers = await site.run();
    site.lagMs = 100;
    const hosts = [ADDRESS, ...servers.map(({ host }) => host)], done = new AbortController();
    const writers = hosts.map((host) => site.write(host, done.signal));
    try {
      for (let count = 0; count < 20; count++) {
        const { success, text } = await move(servers[count % 3], servers[(count + 1) % 3]);
        assert.ok(success, text);
        await site.settled();
      }
    } finally {
      done.abort();
    }
    const written = await Promise.all(writers);
    for (const [index, acknowledged] of written.entries()) {
      const kept = new Set((await servers[20 % 3].cli("smembers", hosts[index])).split("\n"));
      assert.ok(acknowledged.length > 20);
      assert.deepEqual(acknowledged.filter((number) => !kept.has(number)), []);
    }
    console.log(`${flavor}: all ${written.flat().length} acknowledged writes survived`);
  });
}
