import { plainText } from "./plain_text.ts";
import type { Symptom } from "./symptom.ts";

/**
 * The numeric codes of a {@linkcode Fault}. Codes 5 to 19 are those of "the guide", NEC's EXPRESSCLUSTER guide for AWS
 * (docs/guide.md); the others are Baton's own. Codes from 300 on, beyond the range of exit statuses, are for the
 * configuration and the CLI. A warning has its code + 100. The remedies are in `core/explain/codes`.
 */
export const FAULT_CODES = {
  /** A program that the operator has configured reported a failure. */
  program: 1,
  /** The EC2 API returned an error, or the request is wrong: the VPC, ENI, allocation id or route does not exist. */
  requestFailed: 5,
  /** No response in time: the regional endpoint is not reachable. */
  timeout: 6,
  /** The VIP lies inside a VPC CIDR (aws-vip), or the EIP is not on the ENI (aws-eip). */
  address: 7,
  /** The route of the VIP points to another ENI. */
  routeChanged: 8,
  /** The addresses of a NIC are not configured as required (the guide: not static; here: the VIP is static). */
  nicAddress: 12,
  /** The source/destination check of the ENI is on, so EC2 drops packets for the VIP. */
  sourceDestCheck: 20,
  /** Another machine on the network already has the address. */
  addressTaken: 21,
  /** The NIC has no link: the cable, the switch port or the virtual network is down. */
  noLink: 22,
  /** The DNS record points to something other than this server. */
  recordChanged: 23,
  /** A file system can't be mounted or unmounted, is not mounted, or does not respond. */
  fileSystem: 24,
  /** A mirror does not let this server use its replica, or only one replica is left. */
  mirror: 25,
  /** A virtual IP is not announced by BGP. */
  bgp: 26,
  /** A service of the operating system does not run. */
  service: 27,
  /** The wall clocks of two servers differ. */
  clock: 40,
  /** One path of the interconnect works in one direction only. */
  path: 41,
  /** A security group or a network ACL blocks traffic that the cluster needs. */
  filter: 42,
  /** The server reboots faster than the others can notice that it was down. */
  boot: 43,
  /** Another cluster, or an unknown sender, uses the same address. */
  foreign: 44,
  /** The servers have different configuration files or versions. */
  differs: 45,
  /** The AWS credentials are of an unsuitable kind, or expire. */
  credentials: 46,
  /** The server loses its route to the regional endpoint when an address moves, or has none. */
  wayOut: 47,
  /** A route table has no route to the VIP, or a blackhole route. */
  routeRow: 48,
  /** The store of the witness accepts conditional writes and ignores the condition. */
  conditions: 49,
  /** A service of a group starts at boot by itself. */
  autostart: 50,
  /** This server can't use the messages that another server sends. */
  unclear: 51,
  /** The systemd unit of the agent kills processes that it must not kill, or kills too early. */
  unit: 52,
  /** A notification has not reached its receiver. */
  notification: 53,
  /** A group that the configuration lets pause has a resource that can't be paused. */
  unpausable: 54,
  /** The configuration file can't be read, or is not YAML. */
  fileText: 300,
  /** A configuration key is missing or unknown, or its value has the wrong form. */
  fileValue: 301,
  /** A name in the configuration is undefined or ambiguous. */
  fileName: 302,
  /** Times in the configuration contradict each other. */
  fileTimes: 303,
  /** A type in the configuration can't be used, or rejects its options. */
  fileType: 304,
  /** Two parts of the configuration contradict each other. */
  fileSense: 305,
  /** The cluster key is missing, too short, or readable by others. */
  key: 306,
  /** This machine can't be matched to exactly one server in the configuration. */
  identity: 307,
  /** The directory for state and journal can't be used. */
  stateDirectory: 308,
  /** The agent can't listen on an address or port. */
  port: 309,
  /** The watchdog is missing, or does not support what is asked of it. */
  watchdog: 310,
  /** A command was called with invalid arguments. */
  arguments: 311,
  /** No agent responds, or it can't be contacted. */
  noAgent: 312,
  /** An operation or a new configuration was refused, or not completed in time. */
  refused: 313,
  /** A command can't write its output. */
  output: 314,
  /** Something that Baton needs on this machine is missing or broken. */
  internal: 99,
} as const;

/** A fault code: one of {@linkcode FAULT_CODES}, or a positive integer of the plugin's own. */
export type FaultCode = number;

/**
 * A failure that an operator can act on: a code, what happened, and what to do. The text often comes from programs or
 * the SDK, so control characters are removed here.
 *
 * Plugins throw it from `activate` and `deactivate`. `uncertain` marks failures that say nothing about the state of the
 * thing itself (throttled, timed out, refused): a monitor reports them as `unknown`, never as `error`. `symptom` is a
 * stable name of the failure, for programs. The message is for people, and no decision depends on it.
 */
export class Fault extends Error {
  override name = "Fault";
  constructor(
    readonly code: FaultCode,
    message: string,
    readonly details: { symptom?: Symptom | undefined; remedy?: string; uncertain?: boolean; cause?: unknown } = {},
  ) {
    super(plainText(message), details.cause === undefined ? undefined : { cause: details.cause });
  }

  /** The symptom. Undefined when nothing more than the code is known. */
  get symptom(): Symptom | undefined {
    return this.details.symptom;
  }

  /** The next step for the operator. Empty when there is no general advice. */
  get remedy(): string {
    return plainText(this.details.remedy ?? "");
  }

  /** True when the failure says nothing about the state of the thing that was checked. */
  get uncertain(): boolean {
    return this.details.uncertain ?? false;
  }
}

// References to `baton explain` at the end of messages.

/**
 * Appends a reference to `baton explain`: a fault code or a journal code. A message that already has one stays
 * unchanged, because its reference is more specific.
 */
export function explained(message: string, what: number | string): string {
  return referenceOf(message) === undefined ? `${message} (explain ${what})` : message;
}

/** Returns the argument for `baton explain` that a message refers to; undefined if it has no reference. */
export function referenceOf(message: string): string | undefined {
  return /\(explain ([a-z\d-]+)\)$/.exec(message)?.[1];
}
