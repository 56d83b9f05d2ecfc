import { builtIns } from "../../plugins/mod.ts";
import { jsonSchema } from "../config/json_schema.ts";
import { FEATURES } from "../features/registry.ts";
import { openApi } from "../http/openapi.ts";
import { allRoutes } from "../http/routes.ts";
import { type Command, print } from "../cli/command.ts";
import { readOptions } from "../cli/options.ts";

/** `baton schema`. */
export const schema: Command = {
  help: `baton schema [--json] > cluster.schema.json
baton schema --api [--json] > openapi.json

Prints the JSON Schema of cluster.yaml, for editors. With this line at the top
of cluster.yaml, your editor can complete and describe every key:

# yaml-language-server: $schema=cluster.schema.json

  --api              print the OpenAPI document of the agent's HTTP API
  --json             no effect; the output is always JSON`,
  options: { boolean: ["api"] },

  async run(argv) {
    const options = readOptions("schema", argv, schema.options);
    print(
      JSON.stringify(
        options.boolean("api") ? openApi(await allRoutes(FEATURES)) : await jsonSchema(builtIns),
        null,
        2,
      ),
    );
    return 0;
  },
};
