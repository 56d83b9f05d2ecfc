/**
 * Reads all pages of a paginated EC2 listing.
 *
 * @module
 */
import { defined } from "../base/defined.ts";
import { awsFault } from "./aws_fault.ts";
import type { Ec2Calls } from "./ec2_calls.ts";
import type { LoadedSdk } from "./ec2_sdk.ts";

/** The maximum number of pages that are read of one listing. */
const MAX_PAGES = 50;
/** The number of items per page: the maximum that `DescribeRouteTables` allows. */
const PAGE_SIZE = 100;

/** Sends the call for one page; `page` must be merged into its input. */
export type SendPage<Answer> = (
  loaded: LoadedSdk,
  page: { MaxResults: number; NextToken?: string },
  options: { abortSignal: AbortSignal },
) => Promise<Answer>;

/** Returns the responses for all pages. Throws a `Fault` when a call fails, or when the listing does not end. */
export async function readPages<Answer extends object>(
  calls: Ec2Calls,
  call: { action: string; subject: string },
  signal: AbortSignal,
  send: SendPage<Answer>,
): Promise<Answer[]> {
  const answers: Answer[] = [];
  let NextToken: string | undefined;
  while (answers.length < MAX_PAGES) {
    const page = { MaxResults: PAGE_SIZE, ...defined({ NextToken }) };
    const answer = await calls.read(call, signal, (loaded, abortSignal) => send(loaded, page, { abortSignal }));
    answers.push(answer);
    ({ NextToken } = answer as { NextToken?: string });
    if (!NextToken) return answers;
  }
  throw awsFault(new Error(`the result has more than ${MAX_PAGES} pages`), call);
}
