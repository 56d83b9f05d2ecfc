/**
 * Describes a call of AWS for messages.
 *
 * @module
 */
import { bounded } from "../base/deadline.ts";
import { duration } from "../base/durations.ts";

/** A service of AWS, or a compatible one. */
export interface AwsService {
  /** `EC2`, `S3`. */
  name: string;
  /** The prefix of its actions in IAM policies: `ec2`. */
  iam: string;
}

const EC2: AwsService = { name: "EC2", iam: "ec2" };

/** The call that failed. */
export interface AwsCall {
  /** Absent: EC2. */
  service?: AwsService;
  /** The name of the action, for example `DescribeVpcs`. */
  action: string;
  /** The id or name of the thing that the call is about, for example `vpc-1234abcd`. */
  subject: string;
  /** The endpoint, when it is known: `the EC2 endpoint of ap-northeast-1`. */
  endpoint?: string;
  /** The thing that `cluster.yaml` names, when that is not the subject: `the bucket votes`. */
  configured?: string;
  /** The actions that the IAM policy must allow, when that is more than `action`. */
  allow?: string;
}

/** Returns the endpoint of the call, for messages. */
export function endpointOf(call: AwsCall): string {
  return call.endpoint ?? `the ${serviceOf(call).name} endpoint`;
}

/** Returns the service of the call. */
export function serviceOf(call: AwsCall): AwsService {
  return call.service ?? EC2;
}

// The deadline of a call to AWS, with an error of its own.

/** The error of an expired deadline, to distinguish it from an abort by the caller. */
export class DeadlineExceeded extends Error {
  override name = "DeadlineExceeded";
  constructor(readonly afterMs: number) {
    super(`no response within ${duration(afterMs)}`);
  }
}

/**
 * Runs `work` until it settles, `ms` milliseconds have passed, or `signal` aborts, whichever comes first; rejects with
 * the reason in the last two cases. Does not wait for `work` to notice: some parts of the SDK (the metadata service
 * behind the credentials) take no signal.
 */
export function answeredWithin<T>(
  signal: AbortSignal,
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signal.aborted) return Promise.reject(signal.reason);
  // Rounded down, because a lease may end at the same time.
  return bounded(signal, Math.floor(ms), work, 0, () => new DeadlineExceeded(Math.max(0, Math.round(ms))));
}
