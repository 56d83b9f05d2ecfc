import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { MARK, originsIn, plain, typeLists } from "./types_doc.ts";

const FILE = fileURLToPath(new URL("../../../docs/types.md", import.meta.url));

Deno.test("docs/types.md has every type, option and default as they are declared", async () => {
  const present = await Deno.readTextFile(FILE);
  const lists = await typeLists(originsIn(present));
  const current = present.slice(0, present.indexOf(MARK)) + lists;
  if (Deno.env.get("BATON_WRITE_TYPES") === "1") await Deno.writeTextFile(FILE, current);
  assert.equal(
    plain(await Deno.readTextFile(FILE)),
    plain(current),
    "regenerate it: BATON_WRITE_TYPES=1 deno test -A tests/unit/plugins/types_doc_test.ts && deno fmt docs/types.md",
  );
});
