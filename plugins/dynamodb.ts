/**
 * The `dynamodb` witness: an additional quorum vote, stored as one item for each group in a DynamoDB table. An item is
 * written only if it still has the version that was read.
 *
 * @module
 */
import { DynamoItems } from "../core/aws/dynamodb_client.ts";
import type { PluginContext, WitnessPlugin } from "../core/plugin/contract.ts";
import { type AwsStoreOptions, ClientCache, endpointOption, REGION, storeSettings } from "./lib/aws_store_options.ts";
import { witnessPreflight } from "./lib/witness_preflight.ts";

/** Options of `dynamodb`. */
export interface DynamodbOptions extends AwsStoreOptions {
  table: string;
  keyAttribute: string;
}

const TABLES = new ClientCache<DynamoItems>();

const dynamodb: WitnessPlugin<DynamodbOptions> = {
  kind: "quorum",
  description: "A witness in a DynamoDB table in a single region. It adds one quorum vote, which only one side of a " +
    "network partition can win.",
  vote: "sound",
  options: {
    table: {
      type: "string",
      required: true,
      description: "name of the DynamoDB table; it must have a string partition key, no sort key and no TTL",
      pattern: { test: /^[A-Za-z0-9._-]{3,255}$/, expected: "the name of a table" },
    },
    keyAttribute: {
      type: "string",
      default: "id",
      description: "name of the partition key of the table",
      pattern: { test: /^(?!(?:version|record)$).{1,255}$/, expected: "a name other than `version` and `record`" },
    },
    region: REGION,
    endpoint: endpointOption("a DynamoDB-compatible store outside AWS"),
  },
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },

  prepare: (context) => tableOf(context).prepare(context.signal),

  read: (context, key) => tableOf(context).get(key, context.signal),

  async write(context, key, expected, text) {
    const written = await tableOf(context).put(key, expected, text, context.signal);
    return written === "conflict" ? "conflict" : { version: written };
  },

  preflight: (context) => witnessPreflight(dynamodb, context),

  permissions({ table, region = "{region}" }) {
    const resources = [`arn:{partition}:dynamodb:${region}:{account}:table/${table}`];
    return [
      { action: "dynamodb:GetItem", resources, purpose: "accessing the witness" },
      { action: "dynamodb:PutItem", resources, purpose: "accessing the witness" },
    ];
  },
};

export default dynamodb;

function tableOf(context: PluginContext<DynamodbOptions>): DynamoItems {
  const { table, keyAttribute, region, endpoint } = context.options;
  return TABLES.of(
    context.memory,
    [table, keyAttribute, region, endpoint, context.way],
    () => new DynamoItems({ table, keyAttribute }, storeSettings(context)),
  );
}
