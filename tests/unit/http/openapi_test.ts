import assert from "node:assert/strict";
import type * as z from "zod/mini";
import type { AgentView } from "../../../core/agent/agent.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { openApi } from "../../../core/http/openapi.ts";
import { allRoutes } from "../../../core/http/routes.ts";
import type { STATUS } from "../../../core/http/schemas/status.ts";

const ROUTES = await allRoutes(FEATURES);

const committed = () => Deno.readTextFile(new URL("../../../docs/openapi.json", import.meta.url));

Deno.test("the OpenAPI document in docs is that of the routes", async () => {
  const wanted = `${JSON.stringify(await openApi(ROUTES), null, 2)}\n`;
  assert.equal(await committed(), wanted, "run: deno task baton schema --api > docs/openapi.json");
});

Deno.test("every route has a name of its own, and everything in the document a description", async () => {
  const ids = ROUTES.map(({ id }) => id);
  assert.deepEqual(ids, [...new Set(ids)]);
  const { paths } = JSON.parse(await committed());
  const dumb: string[] = [];
  for (const { path, method, ...route } of ROUTES) {
    const declared = paths[path][method.toLowerCase()];
    const fields = declared.requestBody?.content["application/json"].schema.properties ?? {};
    for (const { name, description } of declared.parameters ?? []) if (!description) dumb.push(`${path} ${name}`);
    for (const [name, field] of Object.entries<{ description?: string }>(fields)) {
      if (!field.description) dumb.push(`${path} ${name}`);
    }
    assert.match(route.summary, /^[a-z].*[^.]$/, path);
  }
  assert.deepEqual(dumb, []);
});

/** The paths of fields that `Declared` has not. Further facts of a reason depend on its kind. */
type Undeclared<Value, Declared, Path extends string = ""> = unknown extends Declared ? never
  : Declared extends string | { kind: string; text: string } ? never
  : Value extends readonly (infer One)[]
    ? Declared extends readonly (infer Other)[] ? Undeclared<One, Other, Path> : Path
  : Value extends object ? {
      [Key in keyof Value & string]: Key extends keyof Declared
        ? Undeclared<Some<Value[Key]>, Some<Declared[Key]>, `${Path}.${Key}`>
        : `${Path}.${Key}`;
    }[keyof Value & string]
  : never;
type Some<Value> = unknown extends Value ? unknown : NonNullable<Value>;

/** The type check names here what an agent sends and the document does not have. */
const _none: Record<Undeclared<AgentView, z.output<typeof STATUS>>, never> = {};
