import { everywhere, type Permission } from "../../core/plugin/permission.ts";

/** Returns the permissions for a record: reading it, and with `changes` also changing it. */
export function dnsPermissions(zone: string, changes: boolean): Permission[] {
  const resources = [`arn:{partition}:route53:::hostedzone/${zone}`];
  const reading = { action: "route53:ListResourceRecordSets", resources, purpose: "reading the record" };
  if (!changes) return [reading];
  return [
    reading,
    { action: "route53:ChangeResourceRecordSets", resources, purpose: "moving the record" },
    // The id of a change is not known before the change is made.
    everywhere("route53:GetChange", "checking whether all name servers have it"),
  ];
}
