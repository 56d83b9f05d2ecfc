/** A second apply must also meet the conditions of servers that have not yet loaded the first one. */
import assert from "node:assert/strict";
import { type ApplyServer, fileWith, withServers } from "./servers.ts";
import { rejectionOf } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);
const request = (text: string, mayMove = false) => ({ text, without: [], mayMove, by: "test" });
const soon = () => AbortSignal.timeout(20_000);
const intent = { version: 1, run: true, by: "test" };

/** Commits `text` on all servers, but loads it only on server1. Then server2 runs a group. */
async function behind(servers: readonly ApplyServer[], text: string, mayMove = false): Promise<void> {
  await servers[0]!.coordinator.apply(request(text, mayMove), soon());
  await servers[0]!.loadCommitted();
  for (const server of servers) server.groups = [{ name: "g", carrier: "server2", intent }];
}

Deno.test("a second apply needs the groups stopped while a lagging server has yet to load a change that needs that", (t) =>
  withServers(async (servers) => {
    await behind(servers, fileWith(1, "timing: relaxed"));
    const next = fileWith(2, "timing: relaxed");
    await wording(t, await rejectionOf(servers[0]!.coordinator.apply(request(next), soon())));
    for (const { path } of servers) assert.equal(await Deno.readTextFile(path), fileWith(1, "timing: relaxed"));
    for (const server of servers) server.groups = [{ name: "g", carrier: null, intent: { ...intent, run: false } }];
    assert.equal((await servers[0]!.coordinator.apply(request(next), soon())).generation, 2);
  }));

Deno.test("a second apply needs --allow-restart while an active server has yet to restart for the first", (t) =>
  withServers(async (servers) => {
    await behind(servers, fileWith(1, "emergencyStop: reboot"), true);
    const next = fileWith(2, "emergencyStop: reboot");
    await wording(t, await rejectionOf(servers[0]!.coordinator.apply(request(next), soon())));
    assert.equal((await servers[0]!.coordinator.apply(request(next, true), soon())).reach, "live");
  }));

Deno.test("a group that only the up-to-date servers know must be stopped before an apply removes it", (t) =>
  withServers(async (servers) => {
    const [one, two] = servers;
    await one!.coordinator.apply(
      request(
        fileWith(1).replace(
          "groups: {",
          "groups: { h: { resources: { x: " +
            "{ type: script, start: [a], stop: [b] } } }, ",
        ),
      ),
      soon(),
    );
    await one!.loadCommitted();
    one!.groups = [{ name: "h", carrier: "server1", intent }];
    await wording(t, await rejectionOf(two!.coordinator.apply(request(fileWith(2)), soon())));
  }));
