import assert from "node:assert/strict";
import { awsSymptom } from "../../../core/aws/aws_fault.ts";

Deno.test("symptom: only a wrong parameter that was not found is a missing zone", () => {
  const of = (code: string) =>
    awsSymptom({ kind: "notFound", code, message: "" } as never, { action: "DescribeAvailabilityZones", subject: "a" });
  assert.equal(of("InvalidParameterValue"), "no-zone");
  assert.notEqual(of("InvalidVpcID.NotFound"), "no-zone");
});
