/**
 * Causes that `baton explain` lists for errors with AWS resources, such as interfaces, volumes and routes.
 *
 * @module
 */
import type { Cause } from "../entry.ts";

/** Causes in AWS resources that don't exist, or differ from what cluster.yaml describes. */
export const AWS_RESOURCES: readonly Cause[] = [
  {
    what: "The VPC ID is wrong, or the VPC is in another region or account.",
    symptoms: ["no-vpc"],
    check: "compare the `vpc` option with the VPC console, in the region that the agent uses",
    remedy: "correct the `vpc` option of the aws-vip resource, or `aws.region`",
  },
  {
    what: "The ENI ID is wrong, or the network interface was deleted.",
    symptoms: ["no-interface"],
    check: "compare the `eni` option with the instances' network interfaces; each server has its own ENI",
    remedy: "correct this server's `eni` option; per-server values are under the resource's `individually` key",
  },
  {
    what: "The allocation ID of the Elastic IP is wrong, or the address was released.",
    symptoms: ["no-elastic-ip"],
    check: "compare the `allocation` option with the Elastic IPs in the region",
    remedy: "correct the `allocation` option of the aws-eip resource",
  },
  {
    what: "The availability zone does not exist in this region.",
    symptoms: ["no-zone"],
    check: "compare the `zone` option with the region's zone names, such as ap-northeast-1a",
    remedy: "correct the `zone` option of the aws-az monitor, or remove the option to use the server's own zone",
  },
  {
    what: "The EBS volume ID is wrong, or the volume was deleted.",
    symptoms: ["no-volume"],
    check: "compare the `volume` option with the EBS volumes in the region",
    remedy: "correct the `volume` option of the aws-ebs resource",
  },
  {
    what: "The EBS volume and this server are in different availability zones.",
    symptoms: ["other-zone"],
    check: "compare the volume's zone with the zones of all servers in the group",
    remedy: "move the servers to the volume's zone, or use multi-zone storage such as EFS",
  },
  {
    what: "Another instance is still using the EBS volume, or the volume was detached outside Baton.",
    symptoms: ["volume-elsewhere"],
    check:
      "the EC2 console shows where the volume is attached; on that instance, `findmnt` shows whether it is mounted",
    remedy: "unmount the volume on the other instance, or stop that instance; Baton never force-detaches a volume",
  },
  {
    what: "AWS reports the availability zone as impaired or unavailable.",
    symptoms: ["zone-impaired"],
    check: "see the AWS Health Dashboard for the region",
    remedy: "if the group is still running in this zone, move it to a server in another zone",
  },
  {
    what: "AWS has announced that it will stop, reboot or terminate this instance.",
    symptoms: ["instance-ends"],
    check: "the EC2 console shows the notice under Events, Spot Requests or the activity of the Auto Scaling group",
    remedy: "move all groups off this server with `baton drain SERVER`; if AWS is retiring the host, stop and start " +
      "the instance to move it to other hardware",
  },
  {
    what: "No route table of the VPC has a route for the VIP.",
    symptoms: ["no-route"],
    check: "look for a /32 route (IPv6: /128) for the VIP in the route table of every subnet that has clients",
    remedy: "create the route in each table by hand, with the ENI of any cluster server as its target, or set " +
      "`createRoute: true`; Baton maintains the route from then on",
  },
  {
    what: "A route table listed in the `tables` option does not exist, or belongs to another account.",
    symptoms: ["no-route-table"],
    check: "the VPC console shows the route table's owner; in a shared VPC, route tables belong to the account that " +
      "shares the VPC",
    remedy: "correct the `tables` option of the aws-vip resource, or set `assumeRole` to a role in the owning account",
  },
  {
    what: "The hosted zone does not exist, or the existing DNS record is of a kind that Baton does not overwrite.",
    symptoms: ["record-not-writable"],
    check: "the Route 53 console shows the hosted zone ID, and the record with its routing policy",
    remedy: "correct the `zone`, `name`, `record` or `value` option of the aws-dns resource, or change the record to " +
      "the simple routing policy",
  },
  {
    what: "The ENI belongs to another server, or Baton can't match it to a NIC on this server.",
    symptoms: ["interface-elsewhere"],
    check: "compare each server's ENI ID in cluster.yaml (under the key `individually`) with its instance; two IDs " +
      "may be swapped",
    remedy: "correct the `eni` option, or specify this server's NIC with the `nic` option",
  },
  {
    what: "This server's lease (its time-limited permission to run the group) had expired, so Baton did not make the " +
      "AWS API call.",
    symptoms: ["no-lease"],
    check: "`baton status` shows which voters (servers, witness or tie-breaker) are reachable; `baton journal` shows " +
      "when the lease expired",
    remedy: "find out why this server lost quorum; AWS is not the cause",
  },
  {
    what: "The instance to be fenced does not exist or has stop protection, or AWS can't stop it as configured (for " +
      "example, without an OS shutdown).",
    symptoms: ["not-stoppable"],
    check: "`baton status` shows, for each server, whether fencing would be able to stop it",
    remedy: "correct the fence's `instance` option, or turn off the instance's stop protection. If you are certain " +
      "that the server is off, run `baton confirm-stopped SERVER --yes`",
  },
  {
    what: "A service or NIC that cluster.yaml specifies does not exist on this server.",
    symptoms: ["not-on-server"],
    area: "machine",
    check: "run `systemctl status SERVICE` or `ip -br link`",
    remedy: "install the service on every server, or correct the name in cluster.yaml",
  },
  {
    what: "A quota of the account, a route table, a subnet or a network interface has been reached.",
    symptoms: ["quota-full"],
    check: "the AWS error code in the message identifies the quota; the Service Quotas console shows its limit",
    remedy: "delete unused AWS resources, or request a quota increase",
  },
  {
    what: "The address, interface or route is already in use.",
    symptoms: ["taken", "route-exists"],
    check: "the AWS console shows what is using the address, interface or route",
    remedy: "free the address, interface or route, or choose another; two aws-eip resources on the same ENI each " +
      "need their own `privateIp`",
  },
  {
    what: "The VPC of the Elastic IP has no internet gateway.",
    symptoms: ["no-gateway"],
    check: "look for an internet gateway in the VPC of the network interface",
    remedy: "attach an internet gateway to this VPC",
  },
  {
    what: "AWS does not support this operation for this resource or instance.",
    symptoms: ["not-supported"],
    check: "the AWS error message states what is not supported",
    remedy: "use a different resource type or instance type",
  },
  {
    what: "AWS rejected the request; the AWS error message gives the reason.",
    symptoms: ["aws-refuses"],
    check: "look up the error code from the message in the AWS documentation; AWS Support will need the request ID",
    remedy: "correct the value that the error message mentions",
  },
];
