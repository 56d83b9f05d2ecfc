/**
 * Reads and writes small records in a DynamoDB table with compare-and-swap, for the DynamoDB witness.
 *
 * @module
 */
import type { DynamoDBClient, PutItemCommandInput } from "@aws-sdk/client-dynamodb";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";
import { type ServiceParts, ServiceSdk, type ServiceSettings } from "./service_sdk.ts";

/** A record. */
export interface StoredItem {
  version: string;
  text: string;
}

/** The table, and the name of its partition key, which must be a string. The table must have no sort key. */
export interface TableNames {
  table: string;
  keyAttribute: string;
}

type Sdk = typeof import("./sdk_dynamodb.ts");
type Condition = Pick<
  PutItemCommandInput,
  "ConditionExpression" | "ExpressionAttributeNames" | "ExpressionAttributeValues"
>;

/** The attributes besides the key. */
const VERSION = "version";
const RECORD = "record";

const PARTS: ServiceParts<Sdk, DynamoDBClient> = {
  service: { name: "DynamoDB", iam: "dynamodb" },
  load: () => import("./sdk_dynamodb.ts"),
  // Use the same host name for all accounts: the one that VPC endpoints and firewalls know.
  create: (sdk, settings) => new sdk.DynamoDBClient({ ...settings, accountIdEndpointMode: "disabled" }),
};

/** The records of one table. */
export class DynamoItems {
  readonly #sdk: ServiceSdk<Sdk, DynamoDBClient>;

  constructor(private readonly names: TableNames, settings: ServiceSettings) {
    this.#sdk = new ServiceSdk(PARTS, settings);
  }

  prepare(signal: AbortSignal): Promise<void> {
    return this.#sdk.prepare(signal);
  }

  /** Reads the latest version of a record (a consistent read); null when it does not exist. */
  get(key: string, signal: AbortSignal): Promise<StoredItem | null> {
    const call = this.#describeCall("GetItem", key);
    return this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      const { table, keyAttribute } = this.names;
      const answer = await client.send(
        new sdk.GetItemCommand({ TableName: table, Key: { [keyAttribute]: { S: key } }, ConsistentRead: true }),
        { abortSignal },
      );
      if (answer.Item === undefined) return null;
      const [version, text] = [answer.Item[VERSION]?.S, answer.Item[RECORD]?.S];
      if (version === undefined || text === undefined) {
        throw new Fault(
          FAULT_CODES.requestFailed,
          `the DynamoDB item ${call.subject} is not a valid witness record: it needs the string attributes ` +
            `"${VERSION}" and "${RECORD}"`,
          {
            symptom: "not-a-record",
            remedy: "use a dedicated table for Baton, or remove the item",
          },
        );
      }
      return { version, text };
    });
  }

  /**
   * Writes a record if it still has the version `expected` (null: if it does not exist). Returns the new version, a
   * random one: DynamoDB has no version numbers of its own.
   */
  put(key: string, expected: string | null, text: string, signal: AbortSignal): Promise<string | "conflict"> {
    const call = this.#describeCall("PutItem", key);
    return this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      const { table, keyAttribute } = this.names;
      const version = crypto.randomUUID();
      const condition: Condition = expected === null
        ? { ConditionExpression: "attribute_not_exists(#key)", ExpressionAttributeNames: { "#key": keyAttribute } }
        : {
          ConditionExpression: "#version = :expected",
          ExpressionAttributeNames: { "#version": VERSION },
          ExpressionAttributeValues: { ":expected": { S: expected } },
        };
      const Item = { [keyAttribute]: { S: key }, [VERSION]: { S: version }, [RECORD]: { S: text } };
      try {
        await client.send(new sdk.PutItemCommand({ TableName: table, Item, ...condition }), { abortSignal });
        return version;
      } catch (error) {
        if ((error as Error | null)?.name === "ConditionalCheckFailedException") return "conflict";
        throw error;
      }
    });
  }

  #describeCall(action: string, key: string): AwsCall {
    const { table } = this.names;
    return { action, subject: `${key} in the table "${table}"`, configured: `the table ${table}` };
  }
}
