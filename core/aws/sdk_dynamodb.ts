/**
 * The parts of the SDK's DynamoDB client that Baton uses. Loaded on first use; the bundler omits all other parts.
 *
 * @module
 */
export { DynamoDBClient, GetItemCommand, PutItemCommand } from "@aws-sdk/client-dynamodb";
