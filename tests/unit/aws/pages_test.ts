import assert from "node:assert/strict";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import type { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { Fault } from "../../../core/base/fault.ts";

/** Returns a fake EC2 whose lists have this many pages. `asked` lists the token of each request. */
function paged(pages: number) {
  const asked: (string | undefined)[] = [];
  const client = {
    send: ({ input }: { input: { NextToken?: string } }) => {
      asked.push(input.NextToken);
      const next = asked.length < pages ? { NextToken: `page ${asked.length + 1}` } : {};
      return Promise.resolve({ RouteTables: [{ RouteTableId: `rtb-${asked.length}` }], ...next });
    },
  };
  const DescribeRouteTablesCommand = class {
    constructor(readonly input: { NextToken?: string }) {}
  };
  const sdk = {
    settings: { callTimeoutMs: 5_000 },
    load: () => Promise.resolve({ client, commands: { DescribeRouteTablesCommand }, region: "ap-northeast-1" }),
    credentials: () => Promise.resolve(),
  } as unknown as Ec2Sdk;
  const list = () => createEc2(sdk).routeTables({ vpcId: "vpc-1" }, { signal: new AbortController().signal });
  return { list, asked };
}

Deno.test("a list is read page by page, and an endless one is abandoned after 50 pages", async () => {
  const three = paged(3);
  assert.deepEqual((await three.list()).map(({ id }) => id), ["rtb-1", "rtb-2", "rtb-3"]);
  assert.deepEqual(three.asked, [undefined, "page 2", "page 3"]);
  assert.equal((await paged(50).list()).length, 50);
  const endless = paged(Infinity);
  await assert.rejects(endless.list(), (error) => error instanceof Fault && /more than 50 pages/.test(error.message));
  assert.equal(endless.asked.length, 50);
});
