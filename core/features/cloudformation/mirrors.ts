/**
 * The data volumes of mirror disks: one for each server, and for each mirror that it has.
 *
 * @module
 */
import { VOLUMES_BY_ID } from "../../aws/volume_path.ts";
import { attribute, ref } from "./intrinsic.ts";
import type { Layout } from "./layout.ts";
import type { Section, Value } from "./yaml.ts";

const COMMENT =
  `The data volumes of the mirror disks: encrypted, and of the same size on every server. They are not deleted
with their instance, and stay when the stack is deleted: delete them yourself when nobody needs the data any more.`;

/** The parameters: the size, and in an existing network the zone of each server with a volume. */
export function volumeParameters({ dataVolumes }: Layout, ours: boolean): Section["entries"] {
  if (dataVolumes.length === 0) return {};
  const zones = ours ? [] : dataVolumes.filter(({ number }) => number === 1).map(({ server }) => [`${server.id}Zone`, {
    Type: "AWS::EC2::AvailabilityZone::Name",
    Description: `Zone of the subnet of ${server.name}, for its data volume`,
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
export function volumes({ cluster, dataVolumes }: Layout, ours: boolean, attached: boolean): Section {
  const entries: Section["entries"] = {};
  for (const { id, mirror, server, number } of dataVolumes) {
    entries[id] = {
      Type: "AWS::EC2::Volume",
      DeletionPolicy: "Retain",
      UpdateReplacePolicy: "Retain",
      Properties: {
        AvailabilityZone: ours ? attribute(server.subnet.id, "AvailabilityZone") : ref(`${server.id}Zone`),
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
export function partitionName(id: string): Value {
  return {
    "Fn::Join": ["", [
      VOLUMES_BY_ID,
      { "Fn::Join": ["", { "Fn::Split": ["-", ref(id)] }] },
    ]],
  };
}
