/**
 * The plan of a new cluster: the answers to all questions.
 *
 * @module
 */
import type { AccountInstance } from "../../../aws/account.ts";

/** The place of the clients: in the VPC, or on the Internet. */
export type Topology = "vip" | "eip";

/** A server: its name and its instance. */
export interface PlannedServer {
  name: string;
  instance: AccountInstance;
  interconnect: string;
}

/** The resolution of network partitions. */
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
  /** The final action of the guide's IP monitor when this server can't leave its subnet; only with `ping`. */
  finalAction: "none" | "stop-service" | "shutdown" | "reboot";
  /** For a witness: the parameters of its stack. */
  witness?: { vpc: string; tables: string[]; roles?: string[] };
  /** Things that an operator still has to correct in the account; sentences. */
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

/** Returns what is wrong with a bucket name, as a sentence, or undefined. */
export function bucketNameProblem(name: string): string | undefined {
  return NAME.test(name)
    ? undefined
    : "a bucket name must have 3 to 63 lowercase letters, digits, dots and dashes, and must begin and end with a " +
      "letter or digit";
}
