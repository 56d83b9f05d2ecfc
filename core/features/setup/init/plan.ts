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
