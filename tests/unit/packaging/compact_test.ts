import assert from "node:assert/strict";
import { compact } from "../../../packaging/compact.ts";

Deno.test("compact: indentation and doc comments go, and templates and legal notices stay", () => {
  const template = "`a\n  /** b */\n  ${1}\n  c`";
  assert.equal(
    compact(`// a.ts\nclass A {\n  /** Doc. */\n  a = ${template};\n  /** @license MIT */\n  b = /\`/;\n}\n`),
    `// a.ts\nclass A {\na = ${template};\n/** @license MIT */\nb = /\`/;\n}\n`,
  );
});
