/** The Redis recipe at its connection limit, and in a hang that only SIGKILL ends. */
import assert from "node:assert/strict";
import { startContainers } from "../../kit/guests/container.ts";
import { hang } from "../../kit/guests/hang.ts";
import { ADDRESS, onServers } from "../../kit/guests/shared/new_user.ts";
import { crowd } from "../services/crowd.ts";
import type { Protocol } from "../services/protocols.ts";
import { CLI, install, PID, settled } from "./redis_recipe.ts";

const LOGIN: Protocol = {
  port: 6379,
  request: () => new TextEncoder().encode("AUTH s3cret\r\n"),
  served: /^\+OK/,
  refused: /^-/,
};

Deno.test("redis: a full server keeps its clients, and a hung one is killed", async () => {
  await using guests = await startContainers(2);
  await onServers(guests, async (a, b, init) => {
    const file = await init("--recipe redis");
    await Promise.all([a, b].map((guest) => install(guest, file)));
    await settled(a, b);
    const [pid, boot] = [await a.run(PID), await a.bootId()];
    await a.run(`${CLI} config set maxclients 50`);
    assert.equal(await crowd(ADDRESS, LOGIN, 20_000), 0, "clients were cut off");
    await settled(a, b);
    assert.equal(await a.run(PID), pid);

    await hang(a, Number(pid.split("=")[1]));
    assert.equal(await settled(b, a), 3);
    assert.notEqual(await a.run(PID), pid);
    assert.equal(await a.bootId(), boot);
  });
});
