/**
 * Generates the CloudFormation resources for a witness in S3 or DynamoDB: a private bucket or a table, a route to it
 * that does not depend on a NAT, and the permission to use it.
 *
 * @module
 */
import type { ClusterConfig } from "../../config/config.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { iamPolicy, type PolicyStatement } from "./iam_policy.ts";
import { WorkError } from "../../cli/command.ts";
import { literal, ref, type Section, sub, type Template, type Value } from "./yaml.ts";

/** Returns the bucket of the witness, or undefined when there is none, or it is not in AWS. */
export function witnessBucket({ witness }: ClusterConfig): string | undefined {
  if (witness?.type !== "s3") return undefined;
  const [{ bucket, endpoint } = {}] = [...witness.options.values()];
  return endpoint === undefined ? String(bucket) : undefined;
}

/** Returns the table of the witness, or undefined when there is none, or it is not in AWS. */
export function witnessTable({ witness }: ClusterConfig): { name: string; key: string } | undefined {
  if (witness?.type !== "dynamodb") return undefined;
  const [{ table, keyAttribute, endpoint } = {}] = [...witness.options.values()];
  return endpoint === undefined ? { name: String(table), key: String(keyAttribute) } : undefined;
}

export const MAKE_TABLE: Section["entries"] = {
  MakeTable: {
    Type: "String",
    Default: "yes",
    AllowedValues: ["yes", "no"],
    Description: "Whether to create the witness's DynamoDB table; choose no if it already exists",
  },
};
export const TABLE_CONDITION: Section["entries"] = { TableIsNew: { "Fn::Equals": [ref("MakeTable"), "yes"] } };

/** Returns the table of the witness, which is kept when the stack is deleted. */
export function tableSection({ name, key }: { name: string; key: string }): Section {
  const WitnessTable = {
    Type: "AWS::DynamoDB::Table",
    Condition: "TableIsNew",
    DeletionPolicy: "RetainExceptOnCreate",
    UpdateReplacePolicy: "Retain",
    Properties: {
      TableName: name,
      BillingMode: "PAY_PER_REQUEST",
      AttributeDefinitions: [{ AttributeName: key, AttributeType: "S" }],
      KeySchema: [{ AttributeName: key, KeyType: "HASH" }],
    },
  };
  return {
    comment: "The witness: a table with one item per group. It is retained when the stack is deleted.",
    entries: { WitnessTable },
  };
}

/** Returns the parameter that says whether the stack creates the bucket. Several clusters can share one. */
export function makeBucket(isNew: boolean): Section["entries"] {
  const Description = "Whether to create the witness's S3 bucket; choose no if it already exists";
  return { MakeBucket: { Type: "String", Default: isNew ? "yes" : "no", AllowedValues: ["yes", "no"], Description } };
}
export const BUCKET_CONDITION: Section["entries"] = { BucketIsNew: { "Fn::Equals": [ref("MakeBucket"), "yes"] } };

/** The parameter for the route tables of an existing network, which get the endpoint. */
export const ENDPOINT_TABLES: Section["entries"] = {
  EndpointTables: {
    Type: "CommaDelimitedList",
    Default: "",
    Description:
      "Route tables of the servers' subnets, to which the VPC endpoint for the witness is added; leave empty if they " +
      "already have such an endpoint or another route to the witness",
  },
};
export const ENDPOINT_CONDITION: Section["entries"] = {
  EndpointIsNew: { "Fn::Not": [{ "Fn::Equals": [{ "Fn::Join": ["", ref("EndpointTables")] }, ""] }] },
};

const BUCKET_COMMENT =
  `This S3 bucket is the cluster's witness: it counts as one quorum vote, and records which server may run each group.
The bucket is retained when the stack is deleted. Without it, the next server failure would cause a loss of quorum.`;

/** Returns the bucket of the witness: private, only accessible by TLS, and kept when the stack is deleted. */
export function bucketSection(bucket: string): Section {
  const arn = `arn:\${AWS::Partition}:s3:::${bucket}`;
  return {
    comment: BUCKET_COMMENT,
    entries: {
      WitnessBucket: {
        Type: "AWS::S3::Bucket",
        Condition: "BucketIsNew",
        DeletionPolicy: "RetainExceptOnCreate",
        UpdateReplacePolicy: "Retain",
        Properties: {
          BucketName: bucket,
          OwnershipControls: { Rules: [{ ObjectOwnership: "BucketOwnerEnforced" }] },
          PublicAccessBlockConfiguration: {
            BlockPublicAcls: true,
            BlockPublicPolicy: true,
            IgnorePublicAcls: true,
            RestrictPublicBuckets: true,
          },
        },
      },
      WitnessBucketPolicy: {
        Type: "AWS::S3::BucketPolicy",
        Condition: "BucketIsNew",
        Properties: {
          Bucket: ref("WitnessBucket"),
          PolicyDocument: {
            Version: "2012-10-17",
            Statement: [{
              Sid: "OnlyTls",
              Effect: "Deny",
              Principal: "*",
              Action: "s3:*",
              Resource: [sub(arn), sub(`${arn}/*`)],
              Condition: { Bool: { "aws:SecureTransport": false } },
            }],
          },
        },
      },
    },
  };
}

/**
 * Returns a gateway VPC endpoint for S3 or DynamoDB. It adds routes to route tables, is free of charge, and needs no
 * NAT.
 */
export function gatewayEndpoint(service: "s3" | "dynamodb", vpc: Value, tables: Value): Section["entries"] {
  return {
    [service === "s3" ? "S3Endpoint" : "DynamoDbEndpoint"]: {
      Type: "AWS::EC2::VPCEndpoint",
      Properties: {
        VpcId: vpc,
        VpcEndpointType: "Gateway",
        ServiceName: sub(`com.amazonaws.\${AWS::Region}.${service}`),
        RouteTableIds: tables,
      },
    },
  };
}

/** Returns a gateway endpoint for an existing network, created only if the user lists route tables for it. */
export function optionalEndpoint(service: "s3" | "dynamodb"): Section["entries"] {
  return Object.fromEntries(
    Object.entries(gatewayEndpoint(service, ref("VpcId"), ref("EndpointTables"))).map(([name, endpoint]) => [
      name,
      { Condition: "EndpointIsNew", ...endpoint as Record<string, Value> },
    ]),
  );
}

/**
 * Returns a template of the witness alone, for existing servers. Throws a {@linkcode WorkError} when the witness is not
 * in an AWS S3 bucket.
 */
export function witnessTemplate(config: ClusterConfig): Template {
  const bucket = witnessBucket(config);
  if (bucket === undefined) {
    throw new WorkError(
      "the configuration has no witness in an AWS S3 bucket; add one with `baton witness`",
      FAULT_CODES.output,
    );
  }
  const { document } = iamPolicy(config, { region: "${AWS::Region}", account: "${AWS::AccountId}" });
  const statements = document.Statement.filter(({ Action }) => Action.every((action) => action.startsWith("s3:")));
  const parameters: Section["entries"] = {
    VpcId: { Type: "AWS::EC2::VPC::Id", Description: "VPC of the servers" },
    ...ENDPOINT_TABLES,
    ServerRoles: {
      Type: "CommaDelimitedList",
      Default: "",
      Description:
        "Names of the servers' IAM roles, to which the policy is attached; leave empty to attach it yourself",
    },
    ...makeBucket(true),
  };
  return {
    description: `S3 witness for the Baton cluster ${config.cluster}: bucket, VPC endpoint and IAM policy`,
    Parameters: [{ comment: "Existing resources", entries: parameters }],
    Conditions: [{
      comment: "Conditions that select which resources are created, and how",
      entries: {
        ...BUCKET_CONDITION,
        ...ENDPOINT_CONDITION,
        RolesAreNamed: { "Fn::Not": [{ "Fn::Equals": [{ "Fn::Join": ["", ref("ServerRoles")] }, ""] }] },
      },
    }],
    Resources: [
      bucketSection(bucket),
      {
        comment: "VPC endpoint, so that the servers reach the bucket even if they have no NAT or the NAT is down",
        entries: optionalEndpoint("s3"),
      },
      {
        comment: "IAM policy with only the permissions that the servers need for the bucket",
        entries: { WitnessPolicy: policy(statements) },
      },
    ],
    Outputs: [{
      comment: "Results",
      entries: { Policy: { Description: "IAM policy to attach to the servers' role", Value: ref("WitnessPolicy") } },
    }],
  };
}

function policy(statements: readonly PolicyStatement[]): Value {
  return {
    Type: "AWS::IAM::ManagedPolicy",
    Properties: {
      Description: "Permissions of a cluster's servers for the bucket of their witness",
      PolicyDocument: {
        Version: "2012-10-17",
        Statement: statements.map(({ Resource, ...one }) => ({ ...one, Resource: filled(Resource) }) as Value),
      },
      Roles: { "Fn::If": ["RolesAreNamed", ref("ServerRoles"), ref("AWS::NoValue")] },
    },
  };
}

function filled(resource: string | readonly string[]): Value {
  const arn = (text: string) => sub(literal(text).replace("arn:aws:", "arn:${AWS::Partition}:"));
  return typeof resource === "string" ? arn(resource) : resource.map(arn);
}
