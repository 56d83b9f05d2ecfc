/**
 * Derives the suggestions of `baton init` from an AWS account: instances that could be servers, the NATs that they use,
 * and addresses that the route tables already have a route for.
 *
 * @module
 */
import type { Account, AccountInstance, AccountTable } from "../../../aws/account.ts";
import { plainValue } from "../../../base/plain_text.ts";
import { cidrContains } from "../../../base/ip_address.ts";
import type { Topology } from "./plan.ts";

const ANYWHERE = "0.0.0.0/0";

/** The inventory of an AWS account, with the instance ID of this machine. */
export class Survey {
  readonly account: Account;

  /** Sanitizes the inventory, because names in an account can be any text. */
  constructor(account: Account, readonly ownId: string | undefined) {
    this.account = plainValue(account);
  }

  /** The instance that this runs on, or undefined when it is not in this account. */
  get own(): AccountInstance | undefined {
    return this.account.instances.find(({ id }) => id === this.ownId);
  }

  /** The VPCs with at least one instance, this machine's own first. */
  get vpcs(): Account["vpcs"] {
    const used = this.account.vpcs.filter(({ id }) => this.account.instances.some(({ vpcId }) => vpcId === id));
    return used.toSorted((a, b) => Number(b.id === this.own?.vpcId) - Number(a.id === this.own?.vpcId));
  }

  /** Returns the instances of the VPC that could be servers (not NATs), this machine first. */
  candidates(vpcId: string): AccountInstance[] {
    const nats = new Set(this.nats(vpcId).map(({ id }) => id));
    return this.account.instances.filter((one) => one.vpcId === vpcId && !nats.has(one.id))
      .toSorted((a, b) => Number(b.id === this.ownId) - Number(a.id === this.ownId));
  }

  /** Returns the candidates in subnets that fit the topology: behind a NAT for a VIP, public for an Elastic IP. */
  likely(vpcId: string, topology: Topology): AccountInstance[] {
    return this.candidates(vpcId).filter((one) =>
      one.state === "running" && this.#public(one.subnetId) === (topology === "eip")
    );
  }

  /** Returns the instances that a route table of the VPC uses as a gateway. */
  nats(vpcId: string): AccountInstance[] {
    return this.natsOf(this.account.tables.filter((table) => table.vpcId === vpcId));
  }

  /** Returns the NAT instances that these subnets use, without duplicates. */
  natsOfSubnets(subnetIds: readonly string[]): AccountInstance[] {
    return this.natsOf(subnetIds.flatMap((id) => this.tableOf(id) ?? []));
  }

  natsOf(tables: readonly AccountTable[]): AccountInstance[] {
    const enis = new Set(tables.flatMap(({ routes }) => routes.filter(isDefault).map(({ target }) => target)));
    return this.account.instances.filter(({ eniId }) => enis.has(eniId));
  }

  /** Returns the route table of a subnet. */
  tableOf(subnetId: string): AccountTable | undefined {
    const named = this.account.tables.find(({ subnetIds }) => subnetIds.includes(subnetId));
    const vpcId = this.account.subnets.find(({ id }) => id === subnetId)?.vpcId;
    return named ?? this.account.tables.find((table) => table.main && table.vpcId === vpcId);
  }

  /** Returns the route tables of the VPC that subnets use. */
  tablesInUse(vpcId: string): AccountTable[] {
    const used = this.account.subnets.filter((one) => one.vpcId === vpcId).map(({ id }) => this.tableOf(id)?.id);
    return this.account.tables.filter(({ id }) => used.includes(id));
  }

  /** Returns the addresses outside the VPC that a route table already sends to an instance. */
  routedAddresses(vpcId: string): string[] {
    const blocks = this.account.vpcs.find(({ id }) => id === vpcId)?.blocks ?? [];
    const rows = this.account.tables.filter((table) => table.vpcId === vpcId).flatMap(({ routes }) => routes);
    const addresses = rows.filter(({ destination, target }) => destination.endsWith("/32") && target.startsWith("eni-"))
      .map(({ destination }) => destination.slice(0, -"/32".length));
    return [...new Set(addresses)].filter((ip) => !blocks.some((block) => cidrContains(block, ip)));
  }

  #public(subnetId: string): boolean {
    return this.tableOf(subnetId)?.routes.some((route) => isDefault(route) && route.target.startsWith("igw-")) ?? false;
  }
}

function isDefault({ destination }: { destination: string }): boolean {
  return destination === ANYWHERE;
}
