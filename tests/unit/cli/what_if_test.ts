/** Tests the console's query "What if this fails now?". */
import assert from "node:assert/strict";
import { simulateWhatIf } from "../../../core/features/whatif/hidden_command.ts";
import { faultsIn, type WhatIfResult } from "../../../core/features/whatif/request.ts";
import { DEFAULT_TIMES } from "../../../core/features/whatif/model/scenario.ts";
import { RecordedCluster } from "../history/recorded.ts";
import { endpointOf } from "../http/endpoint.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const SERVERS = ["server1", "server2"];

function ask(vote: string, text: string, group?: string): WhatIfResult {
  const cluster = new RecordedCluster();
  const groups = ["group reports resources=web servers=server2,server1", "group orders resources=vip,db"];
  cluster.play(`cluster servers=${SERVERS} ${vote}`, ...groups, "start all", "run 1s");
  const faults = faultsIn(text, SERVERS).map((fault) => ({ atMs: 0, fault }));
  return simulateWhatIf(
    { spec: cluster.world!.spec, faults, seed: 1, times: DEFAULT_TIMES, monitorIntervals: new Map() },
    group,
  );
}

Deno.test("what if: the affected group has an outage report of its failover, and the other group has none", () => {
  const { groups, chosen } = ask("witness", "crash:server1");
  assert.deepEqual(groups.map(({ name, after, verdict }) => [name, after, verdict]), [
    ["reports", "server2", "ok"],
    ["orders", "server2", "warning"],
  ]);
  assert.deepEqual([chosen!.group, chosen!.story!.from!.server, chosen!.story!.to!.server], ["orders", ...SERVERS]);
  assert.deepEqual(chosen!.story!.phases.map(({ kind }) => kind), ["detection", "votes", "start", "start"]);
  assert.equal(ask("witness", "crash:server1", "reports").chosen!.story, null);
});

Deno.test("what if: a group that stays down, or is active on two servers, is critical", async (t) => {
  const lost = ask("witness", "crash:server1,third-vote");
  assert.deepEqual(lost.groups.map(({ after, verdict }) => `${after} ${verdict}`), [
    "no server critical",
    "no server critical",
  ]);
  assert.equal(lost.chosen!.story!.to, null);
  assert.equal(ask("witness", "crash:server1,crash:server2").groups[0]!.after, "no server");
  const [twice] = ask("tie-breaker", "cut:server1:server2").groups;
  assert.equal(twice!.verdict, "critical");
  await wording(t, twice!.two!);
});

Deno.test("what if: the endpoint refuses unknown faults, and a second simulation while one is running", async () => {
  const [begun, running] = [Promise.withResolvers<void>(), Promise.withResolvers<WhatIfResult>()];
  const endpoint = endpointOf({
    layout: () => ({
      statusPort: 1,
      checks: [],
      servers: SERVERS.map((name) => ({ name, host: "", zone: null, console: null })),
    }),
    whatIf: () => {
      begun.resolve();
      return running.promise;
    },
  });
  const statusOf = async (faults: string) =>
    (await endpoint(new Request(`http://localhost/console/what-if?faults=${faults}`))).status;
  for (const wrong of ["", "crash", "crash:server3", "cut:server1:server1", "kill:server1:server2"]) {
    assert.equal(await statusOf(wrong), 400, wrong);
  }
  const first = statusOf("kill:server1");
  await begun.promise;
  assert.equal(await statusOf("kill:server2"), 429);
  running.reject(new Error("it has failed"));
  assert.equal(await first, 500);
  assert.notEqual(await statusOf("kill:server2"), 429);
});
