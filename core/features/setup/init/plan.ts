/**
 * The plan for a new cluster: the answers to all questions of `baton init`.
 *
 * @module
 */
import type { AccountInstance } from "../../../aws/account.ts";

/** Where the clients are: in the VPC (`vip`), or on the Internet (`eip`). */
export type Topology = "vip" | "eip";

/** A server: its name and its instance. */
export interface PlannedServer {
  name: string;
  instance: AccountInstance;
  interconnect: string;
}

/** The source of the extra quorum vote. */
export type PlannedQuorum =
  | { type: "s3"; bucket: string }
  | { type: "ping"; addresses: string[] }
  | { type: "tcp"; host: string }
  | { type: "none" };

/** The whole plan. */
export interface InitPlan {
  topology: Topology;
  cluster: string;
  region: string;
  vpc: { id: string; blocks: string[] };
  servers: PlannedServer[];
  timing: string;
  quorum: PlannedQuorum;
  group: string;
  /** For `vip`: the virtual address. */
  ip?: string;
  /** For `eip`: the address and its allocation. */
  allocation?: { id: string; publicIp: string };
  /** For a mirror disk: the EBS volume of each server, in their order. */
  mirror?: string[];
  /**
   * The final action of the `ip` monitor, taken when a server can't reach the ping targets outside its subnet; only
   * with `ping`.
   */
  finalAction: "none" | "stop-service" | "shutdown" | "reboot";
  /** For a witness: the parameters of its CloudFormation stack. */
  witness?: { vpc: string; tables: string[]; roles?: string[] };
  /** Messages about what the operator must still correct in the AWS account. */
  remarks: string[];
}

// Names of S3 buckets. They are unique among all customers of AWS, so the name of the cluster is not enough.

const NAME = /^(?!xn--|sthree-)(?!.*\.\.)(?!\d+\.\d+\.\d+\.\d+$)[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Returns a name for the bucket of a cluster's witness. */
export function newBucketName(cluster: string): string {
  const word = cluster.toLowerCase().replace(/[^a-z0-9]+/g, "-").replace(/^-|-$/g, "").slice(0, 40);
  const unique = crypto.getRandomValues(new Uint8Array(5)).toHex();
  return ["baton", ...(word === "" ? [] : [word]), unique].join("-");
}

/** Returns a message that says what is wrong with a bucket name, or undefined. */
export function bucketNameProblem(name: string): string | undefined {
  return NAME.test(name)
    ? undefined
    : "a bucket name must have 3 to 63 lowercase letters, digits, dots and dashes, and must begin and end with a " +
      "letter or digit";
}
