/** Tests which servers must agree before the writes of a replica are discarded. */
import assert from "node:assert/strict";
import type { AgentClient } from "../../../core/cli/agent_client.ts";
import { WorkError } from "../../../core/cli/command.ts";
import { approveDiscard } from "../../../core/features/mirror/command.ts";

/** Returns a fake agent with this view of the server that keeps its data, and the requests that it received. */
function agentThat(seen: { activeServer?: string; ready?: boolean }, refusal?: string) {
  const asked: unknown[] = [];
  const { activeServer = null, ready = false } = seen;
  const groups = [{ name: "failover1", carrier: activeServer, servers: [{ name: "server1", ready }] }];
  const agent = {
    status: () => Promise.resolve({ view: { groups } }),
    operate(operation: string, about: unknown) {
      asked.push(operation, about);
      return refusal === undefined ? Promise.resolve({}) : Promise.reject(new WorkError(refusal));
    },
  } as unknown as Pick<AgentClient, "status" | "operate">;
  return { asked, ask: () => approveDiscard(agent, "failover1", "server1", "server2") };
}

Deno.test("mirror: the server that keeps its data is asked first, wherever the command is typed", async () => {
  const { asked, ask } = agentThat({});
  await ask();
  assert.deepEqual(asked, ["discard", { group: "failover1", server: "server2", on: "server1" }]);
  await assert.rejects(agentThat({ activeServer: "server2" }, "server2 has all data").ask(), /server2 has all data/);
  await assert.rejects(agentThat({}, "server1 is not heard").ask(), /server1 is not heard/);
});

Deno.test("mirror: no request is sent about a server whose replica has every acknowledged write", async () => {
  for (const seen of [{ activeServer: "server1" }, { ready: true }]) {
    const { asked, ask } = agentThat(seen, "nothing has to be given up");
    await ask();
    assert.deepEqual(asked, []);
  }
});
