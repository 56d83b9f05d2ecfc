/** `baton debug state` against the endpoint of an agent. */
import assert from "node:assert/strict";
import { stateNow } from "../../../core/cluster/state_text.ts";
import { endpointOf } from "../../unit/http/endpoint.ts";
import { measuredView } from "../../unit/http/measured_view.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { World } from "../../../core/simulation/world.ts";
import { inDirectory } from "../../kit/directory.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { tooWide } from "../../unit/cli/too_wide.ts";
import { wordingOf } from "../../kit/wording.ts";
import { baton } from "./accepting_agent.ts";

const wording = wordingOf(import.meta);

Deno.test("debug state: an operator sees the local engine's state, or a part of it", async (t) => {
  const world = new World(clusterOf("three", 1), 1);
  world.startAll();
  world.run(20_000);
  const { engine } = world.machine("server1");
  await inDirectory(async (directory) => {
    const endpoint = endpointOf(
      { view: () => measuredView(), engineState: () => stateNow(engine!.state()) },
      await writeToken(directory),
    );
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, endpoint);
    try {
      const config = `${directory}/cluster.yaml`;
      await Deno.writeTextFile(
        config,
        `cluster: c
state: ${JSON.stringify(directory)}
status: 127.0.0.1:${server.addr.port}
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups: { g: { resources: { app: { type: script, start: [a], stop: [b] } } } }
`,
      );
      const whole = await baton(["debug", "state", "-c", config]);
      assert.equal(whole.status, 0, whole.err);
      assert.match(whole.out, /^claims:/m);
      assert.deepEqual(tooWide(whole.out), []);
      assert.match(
        whole.out,
        /^ {4}failover1: \{ epoch: 1, holder: server1, released: false, won: true \}/m,
      );
      const part = await baton(["debug", "state", "groups.failover1.lease", "--json", "-c", config]);
      assert.deepEqual([part.status, JSON.parse(part.out).epoch], [0, 1]);
      const late = await baton(["debug", "lateness", "-c", config]);
      assert.equal(late.status, 0, late.err);
      await wording(t, late.out);
      const none = await baton(["debug", "state", "nothing", "-c", config]);
      assert.equal(none.status, 2);
      assert.match(none.err, /"nothing".*adoption, blocks, claims, /);
      await Deno.writeTextFile(`${directory}/operator.token`, "wrong");
      const denied = await baton(["debug", "state", "-c", config]);
      assert.equal(denied.status, 1);
      await wording(t, denied.err);
    } finally {
      await server.shutdown();
    }
  });
});
