/**
 * Converts a `cluster.yaml` to a CloudFormation template.
 *
 * @module
 */
import { withIds } from "../../aws/own_interfaces.ts";
import { VOLUMES_BY_ID } from "../../aws/volumes.ts";
import type { ClusterConfig, PerServer } from "../../config/config.ts";
import { type Bootstrap, keySection, objectOf, packagesParameter, statusCommand } from "./bootstrap.ts";
import { iamPolicy } from "./iam_policy.ts";
import { imageCondition, launchParameters } from "./launch.ts";
import { attribute, ref, type Section, sub, type Template, type Value } from "./yaml.ts";
import { type Layout, layoutOf, refuseImpossible } from "./layout.ts";
import { NAT_LAUNCH, newNetwork, newTables, routesInExistingTables } from "./network.ts";
import { routeServerSection } from "./route_servers.ts";
import { securityGroups } from "./security.ts";
import { elasticIps, instances, interfaces, role, SERVER_LAUNCH } from "./servers.ts";
import { likelySystem, type System, SYSTEMS } from "./systems.ts";
import {
  BUCKET_CONDITION,
  bucketSection,
  ENDPOINT_CONDITION,
  ENDPOINT_TABLES,
  MAKE_TABLE,
  makeBucket,
  optionalEndpoint,
  TABLE_CONDITION,
  tableSection,
} from "./witness.ts";

/** Options of a template. */
export interface TemplateOptions {
  /** True to create the VPC, its subnets and gateways; otherwise they are parameters. */
  newNetwork: boolean;
  /** True to create the servers' instances. */
  instances: boolean;
  /** The number of existing route tables that get routes; only without a new network. */
  tables: number;
  /** Set if the instances install Baton by themselves. */
  bootstrap?: Bootstrap;
  /** The servers' operating system. Absent: inferred from the configuration. */
  system?: System;
}

type Options = TemplateOptions & { system: System };

/** Returns the template. Throws a `WorkError` when the configuration does not describe a network. */
export function networkTemplate(original: ClusterConfig, given: TemplateOptions): Template {
  const options = { ...given, system: given.system ?? likelySystem(original, given.bootstrap?.url) };
  const config = withPlaceholderIds(original);
  const layout = options.instances ? withInstanceAccess(layoutOf(config)) : layoutOf(config);
  const isNewNetwork = options.newNetwork;
  if (isNewNetwork) refuseImpossible(layout);
  const { document } = iamPolicy(config, { region: "${AWS::Region}", account: "${AWS::AccountId}" });
  const tables = isNewNetwork
    ? newTables(layout)
    : Array.from({ length: options.tables }, (_, at) => `RouteTable${at + 1}`);
  const resources: Section[] = [
    ...(isNewNetwork ? newNetwork(layout) : []),
    securityGroups(layout, isNewNetwork),
    interfaces(layout, isNewNetwork),
    ...(isNewNetwork ? [] : [routesInExistingTables(layout, layout.vips.length > 0 ? options.tables : 0)]),
    routeServerSection(layout.routeServers, {
      vpc: isNewNetwork ? "Vpc" : "VpcId",
      tables,
      subnetOf: ({ id, subnet }) =>
        isNewNetwork ? subnet.id : `Subnet${layout.servers.findIndex((one) => one.id === id) + 1}`,
    }),
    elasticIps(layout, isNewNetwork),
    ...witness(layout, isNewNetwork),
    role(layout, document.Statement, { isNewNetwork, tables, instances: options.instances }),
    ...(options.instances ? [instances(config, layout, options)] : []),
    ...(options.bootstrap ? [keySection(options.bootstrap)] : []),
    volumes(layout, isNewNetwork, options.instances),
  ];
  return {
    description: description(layout),
    Parameters: parameters(layout, options),
    Conditions: conditions(layout, options),
    Resources: resources,
    Outputs: [{ comment: "Values for cluster.yaml", entries: outputs(layout, options, tables) }],
  };
}

/**
 * Adds what new instances need: outbound HTTP for packages, and VPC endpoints so that Session Manager also works while
 * they have no public address.
 */
function withInstanceAccess(layout: Layout): Layout {
  const lacksPublicAddress = layout.servers.some(({ secondaries }) => secondaries.length === 0);
  return {
    ...layout,
    outboundPorts: [...new Set([...layout.outboundPorts, 80])],
    services: [...layout.services, ...lacksPublicAddress ? ["ssm", "ssmmessages"] : []],
  };
}

/**
 * Fills in placeholders for the interface and VPC IDs that the configuration omits, so that the role's policy can
 * replace them with the stack's IDs.
 */
function withPlaceholderIds(config: ClusterConfig): ClusterConfig {
  const filled = <Thing extends { options: PerServer }>(thing: Thing): Thing => ({
    ...thing,
    options: new Map([...thing.options].map(([server, own]) => {
      const id = `eni-of${config.servers.findIndex(({ name }) => name === server)}`;
      return [server, withIds(own, [{ id, vpcId: "vpc-ofstack", privateIps: [] }], [])];
    })),
  });
  const groups = config.groups.map((group) => ({ ...group, resources: group.resources.map(filled) }));
  return { ...config, groups, monitors: config.monitors.map(filled) };
}

/** Returns the resources for the witness. A new network already includes the VPC endpoint. */
function witness({ bucket, table, gatewayEndpoints }: Layout, isNewNetwork: boolean): Section[] {
  return [
    ...(bucket === undefined ? [] : [bucketSection(bucket)]),
    ...(table === undefined ? [] : [tableSection(table)]),
    ...(isNewNetwork ? [] : [{
      comment: "VPC endpoint for S3 or DynamoDB, so that the servers reach the quorum vote stored there without a NAT",
      entries: Object.assign({}, ...gatewayEndpoints.map(optionalEndpoint)),
    }]),
  ];
}

function conditions(
  { bucket, table, gatewayEndpoints, nats }: Layout,
  { newNetwork: isNewNetwork, instances }: Options,
): Section[] {
  return [{
    comment: "Conditions that select which resources are created, and how",
    entries: {
      ...(bucket === undefined ? {} : BUCKET_CONDITION),
      ...(table === undefined ? {} : TABLE_CONDITION),
      ...(isNewNetwork || gatewayEndpoints.length === 0 ? {} : ENDPOINT_CONDITION),
      ...instances && imageCondition(SERVER_LAUNCH),
      ...isNewNetwork && nats.length > 0 && imageCondition(NAT_LAUNCH),
    },
  }];
}

function description({ cluster, isRouted, servers }: Layout): string {
  const kind = isRouted ? "a virtual IP" : "an Elastic IP";
  return `Network and IAM role for the Baton cluster ${cluster}: ${servers.length} servers behind ${kind}`;
}

function parameters(layout: Layout, options: Options): Section[] {
  const natDefaults = { ...SYSTEMS["amazon-linux"], instanceType: "t3.micro" };
  // If the witness uses the bucket that holds the executable, that bucket already exists.
  const isBucketNew = objectOf(options.bootstrap?.url ?? "")?.bucket !== layout.bucket;
  const service: Section["entries"] = {
    ServicePort: {
      Type: "Number",
      Default: options.bootstrap && layout.checkedPort || 443,
      MinValue: 1,
      MaxValue: 65_535,
      Description: "TCP port of the service",
    },
    ClientBlock: {
      Type: "String",
      Default: layout.allocations.length > 0 ? "0.0.0.0/0" : layout.block,
      Description: "CIDR block from which clients may connect to the service",
    },
    ...options.bootstrap && packagesParameter(options.system),
    ...options.instances && launchParameters(SERVER_LAUNCH, SYSTEMS[options.system], "servers"),
    ...options.newNetwork && layout.nats.length > 0 && launchParameters(NAT_LAUNCH, natDefaults, "NAT instances"),
  };
  const sections: Section[] = [
    { comment: "The service", entries: service },
    { comment: "The mirror disks", entries: volumeParameters(layout, options.newNetwork) },
    { comment: "The witness", entries: layout.bucket ? makeBucket(isBucketNew) : layout.table ? MAKE_TABLE : {} },
    {
      comment: "The instances that the servers' role may stop or attach a volume to",
      entries: instanceParameters(layout, options),
    },
  ];
  if (options.newNetwork) {
    const zones = layout.zones.map((zone, at) => [`Zone${at + 1}`, {
      Type: "AWS::EC2::AvailabilityZone::Name",
      Default: zone,
      Description: `Availability Zone to use where cluster.yaml specifies ${zone}`,
    }]);
    return [...sections, { comment: "The Availability Zones", entries: Object.fromEntries(zones) }];
  }
  const network: Section["entries"] = {
    VpcId: { Type: "AWS::EC2::VPC::Id", Description: "VPC of the servers" },
  };
  for (const [at, server] of layout.servers.entries()) {
    for (const [path, { ip }] of [server, ...server.paths].entries()) {
      network[`Subnet${at + 1}${path === 0 ? "" : `Path${path + 1}`}`] = {
        Type: "AWS::EC2::Subnet::Id",
        Description: `Subnet of ${server.name}, which must contain ${ip}`,
      };
    }
  }
  for (let at = 1; layout.isRouted && at <= options.tables; at++) {
    network[`RouteTable${at}`] = {
      Type: "String",
      AllowedPattern: "^rtb-[0-9a-f]+$",
      Description: "ID of a route table that needs a route to the virtual IP. Every route table used by a client " +
        "subnet or a server subnet needs this route",
    };
  }
  if (layout.gatewayEndpoints.length > 0) Object.assign(network, ENDPOINT_TABLES);
  return [{ comment: "The existing network", entries: network }, ...sections];
}

/**
 * Returns parameters for the IDs of instances that the stack does not create. The user updates the stack once they are
 * known.
 */
function instanceParameters({ servers }: Layout, { instances }: TemplateOptions): Section["entries"] {
  return Object.fromEntries(
    servers.filter(({ instance }) => instance && !instances).map(({ id, name, instance }) => [
      id,
      { Type: "String", Default: instance!, AllowedPattern: "^i-[0-9a-z]+$", Description: `Instance ID of ${name}` },
    ]),
  );
}

function outputs(layout: Layout, options: Options, tables: readonly string[]): Section["entries"] {
  const isNewNetwork = options.newNetwork;
  const entries: Section["entries"] = {};
  const put = (name: string, what: string, value: Value) => entries[name] = { Description: what, Value: value };
  put("Vpc", "Value for the vpc option of the aws-vip resource", ref(isNewNetwork ? "Vpc" : "VpcId"));
  for (const { name, id } of layout.servers) {
    put(
      `${id}Interface`,
      `Network interface ID of ${name}, for the "eni" option in cluster.yaml`,
      ref(`${id}Interface`),
    );
    if (!options.instances) continue;
    put(`${id}Instance`, `EC2 instance ID of ${name}, for the "instance" option in cluster.yaml`, ref(id));
    put(`${id}Shell`, `Command that opens a shell on ${name}`, sub(`aws ssm start-session --target \${${id}}`));
  }
  if (layout.tables.length > 0) {
    put("Tables", "Value for the tables option of the aws-vip resource", { "Fn::Join": [", ", tables.map(ref)] });
  }
  for (const at of layout.allocations.keys()) {
    put(
      `Allocation${at + 1}`,
      "Value for the allocation option of aws-eip",
      attribute(`ElasticIp${at + 1}`, "AllocationId"),
    );
    put(`Address${at + 1}`, "The Elastic IP", ref(`ElasticIp${at + 1}`));
  }
  for (const { id, endpoints } of layout.routeServers) {
    put(id, "Value for the routeServer option of the bgp resource", attribute(id, "Id"));
    for (const one of endpoints) {
      put(
        one.id,
        `Route server endpoint address. In cluster.yaml, replace the placeholder BGP peer ${one.configured} with it`,
        attribute(one.id, "EniAddress"),
      );
    }
  }
  for (const { id, mirror, server } of layout.dataVolumes) {
    if (options.system === "windows") {
      put(`${id}Volume`, `EBS volume of mirror disk "${mirror}" on ${server.name}`, ref(id));
    } else {
      put(
        `${id}Partition`,
        `Device of mirror disk "${mirror}" on ${server.name}, for the dataPartition option in cluster.yaml`,
        partitionName(id),
      );
    }
  }
  if (options.bootstrap) {
    put("Status", "Command that shows the cluster status", statusCommand(layout.servers[0]!.id, options.system));
  }
  put("Profile", "Instance profile of the servers", ref("ServerProfile"));
  return entries;
}

// The data volumes of mirror disks: each server gets the volumes for each of its mirrors.

const COMMENT =
  `The data volumes of the mirror disks: encrypted, and the same size on every server. They are retained when their
instance or the stack is deleted, so delete them manually when you no longer need the data.`;

/**
 * Returns the parameters for the volumes: their size and, in an existing network, the zone of each server that has one.
 */
function volumeParameters({ dataVolumes }: Layout, isNewNetwork: boolean): Section["entries"] {
  if (dataVolumes.length === 0) return {};
  const zones = isNewNetwork
    ? []
    : dataVolumes.filter(({ number }) => number === 1).map(({ server }) => [`${server.id}Zone`, {
      Type: "AWS::EC2::AvailabilityZone::Name",
      Description: `Availability Zone of the subnet of ${server.name}, in which its data volume is created`,
    }]);
  return {
    DataSize: {
      Type: "Number",
      Default: 20,
      MinValue: 1,
      MaxValue: 16_384,
      Description: "Size of each data volume, in GiB",
    },
    ...Object.fromEntries(zones),
  };
}

/** Returns the volumes. They are attached if the template also creates the instances. */
function volumes({ cluster, dataVolumes }: Layout, isNewNetwork: boolean, attached: boolean): Section {
  const entries: Section["entries"] = {};
  for (const { id, mirror, server, number } of dataVolumes) {
    entries[id] = {
      Type: "AWS::EC2::Volume",
      DeletionPolicy: "RetainExceptOnCreate",
      UpdateReplacePolicy: "Retain",
      Properties: {
        AvailabilityZone: isNewNetwork ? attribute(server.subnet.id, "AvailabilityZone") : ref(`${server.id}Zone`),
        Encrypted: true,
        Size: ref("DataSize"),
        VolumeType: "gp3",
        Tags: [{ Key: "Name", Value: `${cluster}-${server.name}-${mirror}` }],
      },
    };
    if (!attached) continue;
    entries[`${id}Attachment`] = {
      Type: "AWS::EC2::VolumeAttachment",
      Properties: {
        // From /dev/sdf on, as EC2 recommends for data.
        Device: `/dev/sd${String.fromCharCode("f".charCodeAt(0) + number - 1)}`,
        InstanceId: ref(server.id),
        VolumeId: ref(id),
      },
    };
  }
  return { comment: COMMENT, entries };
}

/** Returns the value of `dataPartition` for a volume: the name that udev derives from its id, without the dash. */
function partitionName(id: string): Value {
  return {
    "Fn::Join": ["", [
      VOLUMES_BY_ID,
      { "Fn::Join": ["", { "Fn::Split": ["-", ref(id)] }] },
    ]],
  };
}
