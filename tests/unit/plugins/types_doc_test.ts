/** docs/types.md is current. */
import assert from "node:assert/strict";
import { typesPage } from "../../../packaging/types_page.ts";

Deno.test("docs/types.md has every type, option and default as they are declared", async () => {
  const page = await Deno.readTextFile(new URL("../../../docs/types.md", import.meta.url));
  // The formatter breaks lines.
  const words = (text: string): string => text.split(/\s+/).join(" ");
  assert.equal(words(page), words(await typesPage()), "docs/types.md is out of date; run: deno task generate");
});
