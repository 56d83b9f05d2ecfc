import assert from "node:assert/strict";
import { abandonedFault } from "../../../core/aws/aws_fault.ts";
import { subnetCidrsOf } from "../../../core/aws/shapes.ts";

Deno.test("a call that its caller gave up says why, in whatever form that was given", () => {
  const call = { action: "DescribeVpcs", subject: "vpc-1234abcd" };
  const table: [unknown, RegExp][] = [
    [new Error("the agent stops"), /was aborted before a response arrived: the agent stops$/],
    [new RangeError(""), /was aborted before a response arrived: RangeError$/],
    ["no longer needed", /was aborted before a response arrived: no longer needed$/],
    [undefined, /was aborted before a response arrived: undefined$/],
    [new DOMException("late", "TimeoutError"), /timed out: no response arrived before the operation's deadline$/],
  ];
  for (const [reason, said] of table) {
    const fault = abandonedFault(reason, call);
    assert.match(fault.message, said);
    assert.deepEqual([fault.code, fault.uncertain], [6, true]);
  }
});

Deno.test("blocks that a subnet has given up, or gives up, are none of its blocks", () => {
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
