/** The tools for authors of plugins, from a compiled executable on a server with nothing else. */
import assert from "node:assert/strict";
import { buildExecutable, type Built, runBare } from "./executable.ts";
import { inDirectory } from "../../kit/directory.ts";

let built: Built;

Deno.test.beforeAll(async () => {
  built = await buildExecutable();
});

Deno.test.afterAll(async () => {
  await built?.remove();
});

Deno.test("plugin new, test, --conformance and list work in an executable", () =>
  inDirectory(async (directory) => {
    const baton = (...args: string[]) => runBare(built.path, ["plugin", ...args], directory);
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const given = ["--option", `port=${listener.addr.port}`];
    try {
      for (const kind of ["monitor", "resource"]) {
        const made = await baton("new", `my-${kind}`, "--kind", kind);
        assert.equal(made.status, 0, made.err);
      }
      const once = await baton("test", "plugins/my-monitor.ts", ...given);
      assert.equal(once.status, 0, once.err);
      assert.match(once.out, /^check {2}\d+ ms {2}normal {2}127\.0\.0\.1:\d+ is listening\n {2}connectMs [\d.]+$/m);
      const suite = await baton("test", "plugins/my-monitor.ts", "--conformance", ...given);
      assert.equal(suite.status, 0, suite.out + suite.err);
      assert.match(suite.out, /4 passed, 0 failed, 3 skipped/);
      const resource = await baton("test", "plugins/my-resource.ts", "--conformance");
      assert.equal(resource.status, 0, resource.out + resource.err);
      assert.match(resource.out, /8 passed, 0 failed, 3 skipped/);
      const listed = JSON.parse((await baton("list", "--json")).out);
      const own = listed.types.filter(({ file }: { file: string | null }) => file !== null);
      assert.deepEqual(own.map(({ type }: { type: string }) => type), ["my-monitor", "my-resource"]);
    } finally {
      listener.close();
    }
  }));
