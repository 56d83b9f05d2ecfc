import assert from "node:assert/strict";
import { join } from "node:path";
import { ocfFamily } from "../../../plugins/ocf/family.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("ocf: an agent that was missing is looked for again", () =>
  inDirectory(async (root) => {
    const family = ocfFamily({ exec: () => Promise.reject(new Error("it was started")) }, root);
    await assert.rejects(family("ocf:own:Late", "resource"), /no OCF agent/);
    await Deno.mkdir(join(root, "resource.d", "own"), { recursive: true });
    await Deno.writeTextFile(join(root, "resource.d", "own", "Late"), "");
    await assert.rejects(family("ocf:own:Late", "resource"), /it was started/);
  }));
