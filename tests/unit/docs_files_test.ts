/** Every whole `cluster.yaml` that a page shows is one that Baton takes. */
import assert from "node:assert/strict";
import { relative } from "node:path";
import { exampleLoader } from "./config/examples.ts";
import { fromText } from "./config/from_text.ts";
import { pages, ROOT } from "./docs_pages.ts";

for (const page of await pages(ROOT)) {
  const blocks = [...(await Deno.readTextFile(page)).matchAll(/^```yaml\n(cluster:[^]*?)^```/gm)];
  for (const [, text = ""] of blocks) {
    Deno.test(`docs: the cluster.yaml in ${relative(ROOT, page)} is right`, async () => {
      const { servers, groups } = await fromText(text, exampleLoader);
      assert.ok(servers.length >= 2 && groups.length >= 1);
    });
  }
}

Deno.test("docs: README shows a whole cluster.yaml", async () => {
  assert.match(await Deno.readTextFile(`${ROOT}/README.md`), /^```yaml\ncluster:/m);
});

Deno.test("docs: the requirements have the default ports", async () => {
  const page = await Deno.readTextFile(`${ROOT}/docs/requirements.md`);
  const [, text = ""] = /^```yaml\n([^]*?)^```/m.exec(await Deno.readTextFile(`${ROOT}/docs/overview.md`))!;
  const { servers: [server], status, groups } = await fromText(text, exampleLoader);
  const mirror = groups[0].resources.find(({ type }) => type === "mirror-disk").options.get(server.name);
  const { port } = server.interconnect[0];
  assert.deepEqual(page.match(/(?<=^\| )(?:UDP|TCP) \d+(?= +\|)/gm), [
    `UDP ${port}`,
    `TCP ${port}`,
    `TCP ${status.port}`,
    `TCP ${mirror.port}`,
  ]);
});
