/** The steps of `baton restart` with real agents. The systemd and Windows labs run the command itself. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { AgentClient } from "../../../core/cli/agent_client.ts";
import { readOptions } from "../../../core/cli/options.ts";
import { restartFrozen } from "../../../core/features/install/restart.ts";
import { batonCommand } from "../../kit/baton.ts";
import { openPair, untilHealthy } from "./pair.ts";

Deno.test("restart: no group stops; a group that can't be frozen, or an agent that does not return, is reported", async () => {
  await using pair = await openPair("", "{ detection: 6s }");
  for (const server of ["server1", "server2"] as const) pair.host(server).start();
  await untilHealthy(pair);
  const clientOf = async (server: "server1" | "server2") => {
    const where = [
      "-c",
      join(pair.directory, server, "cluster.yaml"),
      "--url",
      pair.host(server).statusUrl,
      "--json",
    ];
    const options = readOptions("restart", where, { string: ["config", "url"] });
    return { options, client: await AgentClient.find(options), waitMs: 120_000 };
  };
  const group = async () => (await (await clientOf("server1")).client.status()).view.groups[0]!;
  const before = await group();
  const activeServer = before.carrier as "server1" | "server2";
  const parts = await clientOf(activeServer);
  const restartAgent = async () => {
    await pair.host(activeServer).stop();
    pair.host(activeServer).start();
  };
  assert.deepEqual(await restartFrozen({ ...parts, restartAgent }), ["orders"]);
  await untilHealthy(pair);
  const after = await group();
  assert.deepEqual([after.carrier, after.epoch, after.frozen], [activeServer, before.epoch, undefined]);

  const never = () => assert.fail("it has restarted the agent");
  const refuses = { status: () => parts.client.status(), operate: () => Promise.reject(new Error("No.")) };
  await assert.rejects(
    restartFrozen({ ...parts, client: refuses, restartAgent: never }),
    /No\.\nNothing was restarted/,
  );

  await Deno.rename(join(pair.directory, activeServer, "baton.key"), join(pair.directory, "away"));
  await Deno.writeTextFile(
    join(pair.directory, activeServer, "other.yaml"),
    (await Deno.readTextFile(join(pair.directory, activeServer, "cluster.yaml"))) +
      `status: ${new URL(pair.host(activeServer).statusUrl).host}\n`,
  );
  const typed = await batonCommand(["restart", "-c", join(pair.directory, activeServer, "other.yaml")], {}).output();
  assert.match(new TextDecoder().decode(typed.stderr), /baton\.key/, "an agent without its key could not start");
  await Deno.rename(join(pair.directory, "away"), join(pair.directory, activeServer, "baton.key"));

  const fails = () => Promise.reject(new Error("It does not start."));
  await assert.rejects(
    restartFrozen({ ...parts, restartAgent: fails }),
    /start\.\n.*\borders\b.*`baton thaw GROUP`/,
  );
  assert.deepEqual(await restartFrozen({ ...parts, restartAgent: () => Promise.resolve() }), []);
  assert.notEqual((await group()).frozen, undefined, "a group that was frozen before stays so");
});
