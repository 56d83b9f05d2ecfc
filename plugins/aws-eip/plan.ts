import { defined } from "../../core/base/defined.ts";
import type { AwsEipOptions } from "../lib/aws_options.ts";

/** Returns the target of an Elastic IP, for an activation and for its preflight. */
export function targetOf({ allocation, eni, privateIp }: AwsEipOptions) {
  return { allocationId: allocation, eniId: eni, ...defined({ privateIp }) };
}
