import assert from "node:assert/strict";
import { FEATURES } from "../../../core/features/registry.ts";
import { openApi } from "../../../core/http/openapi.ts";
import { allRoutes } from "../../../core/http/routes.ts";

const ROUTES = await allRoutes(FEATURES);

const committed = () => Deno.readTextFile(new URL("../../../docs/openapi.json", import.meta.url));

Deno.test("the OpenAPI document in docs matches the routes", async () => {
  const wanted = `${JSON.stringify(openApi(ROUTES), null, 2)}\n`;
  assert.equal(await committed(), wanted, "run: deno task baton schema --api > docs/openapi.json");
});

Deno.test("every route has a unique name, and everything in the document has a description", async () => {
  const ids = ROUTES.map(({ id }) => id);
  assert.deepEqual(ids, [...new Set(ids)]);
  const { paths } = JSON.parse(await committed());
  const undescribed: string[] = [];
  for (const { path, method, ...route } of ROUTES) {
    const declared = paths[path][method.toLowerCase()];
    const fields = declared.requestBody?.content["application/json"].schema.properties ?? {};
    for (const { name, description } of declared.parameters ?? []) {
      if (!description) undescribed.push(`${path} ${name}`);
    }
    for (const [name, field] of Object.entries<{ description?: string }>(fields)) {
      if (!field.description) undescribed.push(`${path} ${name}`);
    }
    assert.match(route.summary, /^[a-z].*[^.]$/, path);
  }
  assert.deepEqual(undescribed, []);
});
