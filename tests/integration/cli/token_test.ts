/** Where the operator's token goes, and where it does not. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { main } from "../../../core/app/main.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { RecordingProxy } from "../base/proxied_env.ts";

interface Bench {
  file: string;
  token: string;
  /** The headers of each request. */
  authorizations: (string | null)[];
}

function onAgent(work: (bench: Bench) => Promise<void>): Promise<void> {
  return inDirectory(async (dir) => {
    const authorizations: (string | null)[] = [];
    const agent = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
      authorizations.push(request.headers.get("Authorization"));
      return Response.json({ accepted: true });
    });
    try {
      const file = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        file,
        `cluster: c
state: state
status: 127.0.0.1:${agent.addr.port}
servers: { server1: { interconnect: "127.0.0.1:7710" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
      );
      await Deno.mkdir(join(dir, "state"));
      await work({ file, token: await writeToken(join(dir, "state")), authorizations });
    } finally {
      await agent.shutdown();
    }
  });
}

Deno.test("the operator's token goes to the agent and to no proxy, however the environment names one", () =>
  onAgent(async ({ file, token, authorizations }) => {
    const proxy = new RecordingProxy();
    try {
      const main = fileURLToPath(new URL("../../../main.ts", import.meta.url));
      const { code, stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", "--no-check", main, "fail", "httpw1", "-c", file],
        // Deno's own update check sometimes uses the proxy.
        env: { ...proxy.env, NO_COLOR: "1" },
      }).output();
      assert.deepEqual(proxy.requests, []);
      assert.equal(code, 0, new TextDecoder().decode(stderr));
      assert.deepEqual(authorizations, [`Bearer ${token}`]);
    } finally {
      await proxy.close();
    }
  }));

Deno.test({
  name: "the operator's token is not sent to an address from a configuration that others may change",
  ignore: Deno.build.os === "windows",
  fn: () =>
    onAgent(async ({ file, token, authorizations }) => {
      const printed: string[] = [];
      const { log, error } = console;
      console.log = console.error = (text: string) => void printed.push(text);
      try {
        await Deno.chmod(file, 0o666);
        assert.equal(await main(["fail", "httpw1", "-c", file]), 2, printed.join("\n"));
        assert.match(
          printed.join("\n"),
          /cluster\.yaml is owned by .* 0666: it is world-writable, .*chmod go-w .*explain 300/,
        );
        assert.ok(!authorizations.includes(`Bearer ${token}`));
        await Deno.chmod(file, 0o644);
        assert.equal(await main(["fail", "httpw1", "-c", file]), 0, printed.join("\n"));
        assert.deepEqual(authorizations.at(-1), `Bearer ${token}`);
      } finally {
        Object.assign(console, { log, error });
      }
    }),
});
