import assert from "node:assert/strict";
import { resolve } from "node:path";
import { locationFromText } from "../../../core/cli/agent_client.ts";

Deno.test("with an invalid configuration, the agent's address comes from its raw lines, or is the default", () => {
  const path = resolve("/etc/baton/cluster.yaml");
  assert.equal(locationFromText("servers: [nonsense\n\t:::", path).url, "http://127.0.0.1:7711");
  const text = 'servers: [\nstatus: "127.0.0.1:9001" # here\nstate: kept\n';
  assert.deepEqual(locationFromText(text, path), {
    url: "http://127.0.0.1:9001",
    stateDir: resolve("/etc/baton/kept"),
  });
});
