/** Each release in the changelog begins with its highlights. */
import assert from "node:assert/strict";
import { ROOT } from "./docs_pages.ts";

Deno.test("docs: each release in the changelog begins with one to five highlights", async () => {
  const releases = (await Deno.readTextFile(`${ROOT}/CHANGELOG.md`)).split(/^## (?=\d)/m).slice(1);
  assert.ok(releases.length >= 5);
  for (const release of releases) {
    const [title, first = ""] = release.split(/\n\n### /);
    const count = first.startsWith("Highlights\n") ? first.match(/^- /gm)?.length ?? 0 : 0;
    assert.ok(count >= 1 && count <= 5, `${title}: ${count} highlights`);
  }
});
