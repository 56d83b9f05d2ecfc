/** A file that comes while the one before is being taken up takes more of the servers that are behind. */
import assert from "node:assert/strict";
import { type FileServer, fileWith, withServers } from "./servers.ts";

const request = (text: string, mayMove = false) => ({ text, without: [], mayMove, by: "test" });
const soon = () => AbortSignal.timeout(20_000);
const intent = { version: 1, run: true, by: "test" };

/** `text` is on all disks, and only server1 runs it; then server2 carries a group. */
async function behind(servers: readonly FileServer[], text: string, mayMove = false): Promise<void> {
  await servers[0]!.coordinator.apply(request(text, mayMove), soon());
  await servers[0]!.takeUp();
  for (const server of servers) server.groups = [{ name: "g", carrier: "server2", intent }];
}

Deno.test("a second file waits for groups that are down as long as a server is behind with a file that needs it", () =>
  withServers(async (servers) => {
    await behind(servers, fileWith(1, "timing: relaxed"));
    const next = fileWith(2, "timing: relaxed");
    await assert.rejects(
      servers[0]!.coordinator.apply(request(next), soon()),
      /nothing was changed: server2 did not accept the change \(.* the timing settings can change only .*`baton stop g`.*server3 did not accept the change \(.* the timing settings can change only/,
    );
    for (const { path } of servers) assert.equal(await Deno.readTextFile(path), fileWith(1, "timing: relaxed"));
    for (const server of servers) server.groups = [{ name: "g", carrier: null, intent: { ...intent, run: false } }];
    assert.equal((await servers[0]!.coordinator.apply(request(next), soon())).generation, 2);
  }));

Deno.test("a second file needs --allow-restart where a carrier has yet to start again for the first", () =>
  withServers(async (servers) => {
    await behind(servers, fileWith(1, "emergencyStop: reboot"), true);
    const next = fileWith(2, "emergencyStop: reboot");
    await assert.rejects(
      servers[0]!.coordinator.apply(request(next), soon()),
      // server3 has to start again as well, and carries nothing.
      /^ApplyRefused: nothing was changed: server2 did not accept the change \(the change requires an agent restart, which would interrupt the group g on server2.*--allow-restart\)$/,
    );
    assert.equal((await servers[0]!.coordinator.apply(request(next, true), soon())).reach, "live");
  }));

Deno.test("a group that only the servers ahead know is stopped before a file without it comes", () =>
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
    await one!.takeUp();
    one!.groups = [{ name: "h", carrier: "server1", intent }];
    await assert.rejects(
      two!.coordinator.apply(request(fileWith(2)), soon()),
      /nothing was changed: server1 did not accept the change \(a group must be stopped before it is removed: first run `baton stop h`/,
    );
  }));
