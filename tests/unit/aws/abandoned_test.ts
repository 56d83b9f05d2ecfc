import assert from "node:assert/strict";
import { abortedFault } from "../../../core/aws/aws_fault.ts";
import { subnetCidrsOf } from "../../../core/aws/shapes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("an aborted call reports the abort reason, whatever its type", async (t) => {
  const call = { action: "DescribeVpcs", subject: "vpc-1234abcd" };
  const reasons = [
    new Error("the agent stops"),
    new RangeError(""),
    "no longer needed",
    undefined,
    new DOMException("late", "TimeoutError"),
  ];
  const faults = reasons.map((reason) => abortedFault(reason, call));
  for (const fault of faults) assert.deepEqual([fault.code, fault.uncertain], [6, true]);
  await wording(t, faults.map(({ message }, index) => `${reasons[index]}: ${message}`));
});

Deno.test("CIDR blocks that are disassociated or disassociating do not belong to the subnet", () => {
  const six = (block: string, State?: "associated" | "disassociating" | "disassociated") => ({
    Ipv6CidrBlock: block,
    ...(State === undefined ? {} : { Ipv6CidrBlockState: { State } }),
  });
  assert.deepEqual(
    subnetCidrsOf({
      CidrBlock: "10.0.0.0/24",
      Ipv6CidrBlockAssociationSet: [
        six("fd00:1::/64", "associated"),
        six("fd00:2::/64", "disassociating"),
        six("fd00:3::/64", "disassociated"),
        six("fd00:4::/64"),
      ],
    }),
    ["10.0.0.0/24", "fd00:1::/64", "fd00:4::/64"],
  );
  for (const none of [undefined, ""]) {
    const only6 = { CidrBlock: none, Ipv6CidrBlockAssociationSet: [six("fd00:1::/64", "associated")] };
    assert.deepEqual(subnetCidrsOf(only6), ["fd00:1::/64"]);
  }
});
