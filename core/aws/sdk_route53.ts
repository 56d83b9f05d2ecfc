/**
 * The parts of the SDK's Route 53 client that Baton uses. Loaded on first use; the bundler omits all other parts.
 *
 * @module
 */
export {
  ChangeResourceRecordSetsCommand,
  GetChangeCommand,
  ListResourceRecordSetsCommand,
  Route53Client,
} from "@aws-sdk/client-route-53";
