import assert from "node:assert/strict";
import { join } from "node:path";
import { inDirectory } from "../../kit/directory.ts";
import { ROOT } from "../../unit/docs_pages.ts";

const SCRIPT = `
  import { apiShapes } from "./packaging/api_shapes.ts";
  console.log(JSON.stringify(await apiShapes(Deno.args[0]), null, 2));`;

/** Runs in a process of its own, because TypeScript gives no way to wait for its compiler's exit. */
async function printedShapes(root) {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", SCRIPT, root],
    cwd: ROOT,
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

function shapesOf(source) {
  return inDirectory(async (root) => {
    await Deno.mkdir(join(root, "core"));
    await Deno.writeTextFile(join(root, "core/a.ts"), source);
    return JSON.parse(await printedShapes(root));
  });
}

Deno.test("API shapes: the committed schemas are those of the types", async () => {
  const committed = await Deno.readTextFile(join(ROOT, "core/http/shapes.json"));
  assert.equal(committed, await printedShapes(ROOT), "run: deno task generate");
});

Deno.test("API shapes: a type's fields, comments and tags become its schema", async () => {
  const shapes = await shapesOf(`
    /** A part.\n * @api Part */
    export interface Inner { name: string }
    /** A whole.\n * @api Whole */
    export interface Outer {
      /** The parts. */
      parts: readonly Inner[];
      latest?: Inner | null;
      closed: "b" | "a";
      /** @open */
      open: "a" | "b";
      /** @opaque */
      facts: { secret: 1 };
      event: { kind: "x"; own: 1 } | { kind: "y" };
      counts: Record<string, number>;
    }`);
  const part = { $ref: "#/components/schemas/Part" };
  assert.deepEqual(Object.keys(shapes), ["Part", "Whole"]);
  assert.deepEqual(shapes.Whole, {
    type: "object",
    description: "A whole.",
    required: ["parts", "closed", "open", "facts", "event", "counts"],
    properties: {
      parts: { type: "array", items: part, description: "The parts." },
      latest: { anyOf: [part, { type: "null" }] },
      closed: { type: "string", enum: ["a", "b"] },
      open: { type: "string" },
      facts: {},
      event: { type: "object", properties: { kind: { type: "string", enum: ["x", "y"] } }, required: ["kind"] },
      counts: { type: "object", additionalProperties: { type: "number" } },
    },
  });
});

Deno.test("API shapes: a type that cannot be described is reported with its path", async () => {
  const source = `import type { Gone } from "./gone.ts";\n/** A.\n * @api A */\nexport interface A { list: Gone[] }`;
  await assert.rejects(shapesOf(source), /A\.list\[\] has a type that the API can't describe/);
});
