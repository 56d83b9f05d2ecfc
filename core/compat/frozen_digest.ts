/**
 * Reproduces the text that Baton 0.1.0 hashes to identify the resources of a frozen group (`baton freeze`). The text
 * holds every option of every resource, with the defaults of that release and in the order in which that release merged
 * them. So the table below must never change.
 *
 * @module
 */

type Values = Readonly<Record<string, unknown>>;

/** A resource on one server. */
export interface DigestedResource {
  name: string;
  type: string;
  /** With the current defaults applied. Undefined on a server that is not configured for the group. */
  options: Values | undefined;
  /** The options that the configuration sets, and where each first appears: for all servers, or for this one. */
  written: ReadonlyMap<string, "common" | "individually"> | undefined;
}

const NONE = undefined;

/** The options of the built-in resources of 0.1.0, in their order, with their parsed defaults. */
const OPTIONS: ReadonlyMap<string, Values> = new Map(Object.entries({
  "aws-dns": {
    ...{ zone: NONE, name: NONE, record: "A", value: NONE },
    ...{ ttl: 60_000, region: NONE, sync: 60_000, delete: false },
  },
  "aws-ebs": { volume: NONE, instance: NONE, device: "/dev/sdf", snapshot: "never" },
  "aws-eip": { allocation: NONE, eni: NONE, privateIp: NONE },
  "aws-secondary-ip": { ip: NONE, eni: NONE, nic: NONE },
  "aws-vip": {
    ...{ ip: NONE, vpc: NONE, eni: NONE, nic: NONE },
    ...{ tables: NONE, assumeRole: NONE, createRoute: false, sourceDestCheck: "warn" },
  },
  "bgp": {
    ...{ ip: NONE, peers: NONE, socket: "/run/bird/bird.ctl", routeServer: NONE, asn: NONE, peerAsn: NONE },
    ...{ source: NONE, bfd: true, bfdInterval: 300, folder: "/etc/bird-baton" },
  },
  "exec": { command: NONE, with: NONE, normal: NONE, warning: NONE, unknown: NONE },
  "filesystem": { device: NONE, path: NONE, fsType: NONE, mountOptions: ["defaults"], fsck: "none", patience: 10_000 },
  "floating-ip": { ip: NONE, nic: NONE, probe: 500, force: false, announcements: 3 },
  "mirror-disk": {
    ...{ engine: "drbd", dataPartition: NONE, clusterPartition: NONE, device: "/dev/drbd0", mountPoint: NONE },
    ...{ fileSystem: "ext4", mountOptions: "defaults", interconnect: 1, port: 7788, mode: "sync" },
    ...{ initialCopy: true, fsck: false },
  },
  "script": { start: NONE, stop: NONE },
  "service": { service: NONE },
}));

/** Returns the text for the resources of a group, in the order of their activation. */
export function frozenTextOfFirstRelease(resources: readonly DigestedResource[]): string {
  return JSON.stringify(resources.map((resource) => [resource.name, resource.type, optionsOf(resource)]));
}

function optionsOf({ type, options, written = new Map() }: DigestedResource): Values | null {
  if (options === undefined) return null;
  // The options of an OCF agent had no defaults, and are in the order of its meta-data.
  const declared = OPTIONS.get(type) ?? (type.startsWith("ocf:") ? {} : undefined);
  // A drop-in (a user's plugin) has the same defaults under every release.
  if (declared === undefined) return options;
  // An option that 0.1.0 does not know is included if the configuration sets it.
  const names = [...new Set([...Object.keys(declared), ...written.keys()])];
  const layer = (where: string) =>
    names.filter((name) => written.get(name) === where).map((name) => [name, options[name]]);
  const defaults = Object.entries(declared).filter(([, value]) => value !== NONE);
  return Object.fromEntries([...defaults, ...layer("common"), ...layer("individually")]);
}
