/** `baton token`, and commands that use its tokens. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { FEATURES } from "../../../core/features/registry.ts";
import { hashesPath, hashOf, writeToken } from "../../../core/http/tokens.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { inDirectory } from "../../kit/directory.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { agentOf } from "../../unit/http/endpoint.ts";
import { wordingOf } from "../../kit/wording.ts";
import { baton } from "./accepting_agent.ts";

const wording = wordingOf(import.meta);

function onFile(work: (file: string, stateDir: string) => Promise<void>, port = 7711): Promise<void> {
  return inDirectory(async (dir) => {
    const file = join(dir, "cluster.yaml");
    await Deno.writeTextFile(
      file,
      `cluster: c
state: state
status: 127.0.0.1:${port}
servers: { server1: { interconnect: "127.0.0.1:7710" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
    );
    await Deno.mkdir(join(dir, "state"));
    await work(file, join(dir, "state"));
  });
}

Deno.test("token: prints a token once, and stores only its hash, readable only by its own account", () =>
  onFile(async (file, stateDir) => {
    const tokens: string[] = [];
    for (const right of ["view", "operate", "view"]) {
      const { status, out } = await baton(["token", right, "-c", file]);
      assert.equal(status, 0);
      assert.match(out, new RegExp(`^baton-${right}-[0-9a-f]{64}$`));
      tokens.push(out);
    }
    const path = hashesPath(stateDir);
    const kept = await Deno.readTextFile(path);
    assert.deepEqual(JSON.parse(kept), { view: hashOf(tokens[2]!), operate: hashOf(tokens[1]!) });
    if (Deno.build.os !== "windows") assert.equal((await Deno.stat(path)).mode! & 0o777, 0o600);
    assert.equal((await baton(["token", "view", "--remove", "-c", file])).status, 0);
    assert.deepEqual(JSON.parse(await Deno.readTextFile(path)), { operate: hashOf(tokens[1]!) });
    assert.deepEqual([...Deno.readDirSync(stateDir)].map(({ name }) => name), ["api-tokens.json"]);
    assert.equal((await baton(["token", "admin", "-c", file])).status, 2);
  }));

Deno.test("token: without a state directory the command says what to check", () =>
  onFile(async (file, stateDir) => {
    await Deno.remove(stateDir);
    const { status, err } = await baton(["token", "view", "-c", file]);
    assert.equal(status, 1);
    assert.match(
      err,
      /state directory .*\bagent\b.* \(explain 308\)$/,
    );
  }));

Deno.test("status: if reading needs a token, the command uses the local agent's", (t) =>
  onFile(async (_, stateDir) => {
    const at = { host: "127.0.0.1", port: 0 };
    const agent = agentOf({ view: () => viewOf() });
    const token = await writeToken(stateDir);
    const server = await serveStatus({
      features: FEATURES,
      at,
      agent,
      token,
      needsToken: true,
      stateDir,
      version: "1",
      names: [],
    });
    try {
      const port = Number(new URL(server.url).port);
      const refused = await baton(["status", "--url", server.url]);
      assert.equal(refused.status, 1);
      await wording(t, refused.err);
      await onFile(async (file, state) => {
        await Deno.copyFile(join(stateDir, "operator.token"), join(state, "operator.token"));
        const { status, out, err } = await baton(["status", "--json", "-c", file]);
        assert.equal(status, 0, err);
        assert.equal(JSON.parse(out).server, "server1");
      }, port);
    } finally {
      await server.close();
    }
  }));

Deno.test("a token is never sent to another machine without encryption", () =>
  onFile(async (file) => {
    // A name that merely begins like a local address belongs to the owner of the domain.
    for (const host of ["192.0.2.1", "127.0.0.1.example.com", "localhost.example.com"]) {
      const { status, err } = await baton(["stop", "g", "-c", file, "--url", `http://${host}:7711`]);
      assert.equal(status, 2, err);
      assert.ok(err.includes(`refusing to send a token to ${host} without encryption; use --url https:`), err);
    }
  }));
