import assert from "node:assert/strict";
import { referencePages } from "../../packaging/reference.ts";
import { ROOT } from "./docs_pages.ts";

Deno.test("docs: the reference is that of the tables", async () => {
  const api = JSON.parse(await Deno.readTextFile(`${ROOT}/docs/openapi.json`));
  // The formatter breaks lines, and escapes signs.
  const words = (text: string) => text.replaceAll(/[\\*_]/g, "").split(/\s+/).join(" ");
  for (const [name, text] of Object.entries(await referencePages(api))) {
    const page = await Deno.readTextFile(`${ROOT}/docs/reference/${name}`);
    assert.equal(words(page), words(text), `${name} is out of date; run: deno task generate`);
  }
});
