import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { MAX_RESPONSE_BYTES, withResponseLimit } from "../../../core/aws/response_limit.ts";
import { faultOf, withBench } from "./helpers.ts";

const CHUNK = "x".repeat(1024 * 1024);
/** The size of an oversized response, in MiB. */
const MIB = 300;

/** Runs a test with an endpoint that always responds with `answer`, and counts how many MiB the client read. */
async function withEndpoint(
  answer: (response: ServerResponse) => void,
  work: (url: string) => Promise<void>,
): Promise<void> {
  const server = createServer((request, response) => {
    request.resume();
    answer(response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
  try {
    await work(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    await new Promise<void>((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  }
}

Deno.test("an oversized EC2 response is rejected, and read no further", async () => {
  let sent = 0;
  const flood = (response: ServerResponse) => {
    response.writeHead(200, { "content-type": "text/xml" });
    const more = (): void => {
      if (sent >= MIB || response.destroyed) return void response.end();
      sent += 1;
      response.write(CHUNK, () => more());
    };
    more();
  };
  await withEndpoint(flood, (url) =>
    withBench(async ({ ec2, signal }) => {
      const fault = await faultOf(ec2.vpcCidrs("vpc-1234abcd", { signal }));
      assert.match(fault.message, /the response exceeds 32 MiB/);
      assert.ok(fault.uncertain && fault.remedy.includes("endpoint"));
    }, { instead: { endpoints: { ec2: url, sts: url, route53: url, s3: url } }, sdk: { callTimeoutMs: 20_000 } }));
  assert.ok(sent < MIB, `${sent} MiB were sent`);
});

Deno.test("an EC2 response that declares an oversized length is not read at all", async () => {
  const announce = (response: ServerResponse) => {
    response.writeHead(200, { "content-type": "text/xml", "content-length": String(MAX_RESPONSE_BYTES + 1) });
    response.write("<");
  };
  await withEndpoint(announce, (url) =>
    withBench(async ({ ec2, signal }) => {
      const fault = await faultOf(ec2.vpcCidrs("vpc-1234abcd", { signal }));
      assert.match(fault.message, /the response exceeds 32 MiB/);
    }, { instead: { endpoints: { ec2: url, sts: url, route53: url, s3: url } } }));
});

Deno.test("an EC2 read with a truncated response is retried; if all attempts are truncated, the fault blames the connection", async () => {
  const body = `<DescribeVpcsResponse><vpcSet><item><vpcId>vpc-1234abcd</vpcId><cidrBlock>10.0.0.0/16</cidrBlock>
    </item></vpcSet></DescribeVpcsResponse>`;
  let breaking = 1;
  const answer = (response: ServerResponse) => {
    response.writeHead(200, { "content-type": "text/xml", "content-length": String(body.length) });
    if (breaking-- > 0) response.write(body.slice(0, 40), () => response.destroy());
    else response.end(body);
  };
  await withEndpoint(answer, (url) =>
    withBench(async ({ ec2, signal }) => {
      assert.deepEqual(await ec2.vpcCidrs("vpc-1234abcd", { signal }), ["10.0.0.0/16"]);
      breaking = Infinity;
      const fault = await faultOf(ec2.vpcCidrs("vpc-1234abcd", { signal }));
      assert.ok(fault.uncertain);
      assert.match(fault.message, /^DescribeVpcs of vpc-1234abcd did not reach [^:]+: aborted \(ECONNRESET\)$/);
    }, { instead: { endpoints: { ec2: url, sts: url, route53: url, s3: url } }, sdk: { callTimeoutMs: 20_000 } }));
});

Deno.test("an answer of exactly the limit is read, and one more byte is refused", async () => {
  type Ask = () => Promise<{ response: { body: Readable } }>;
  let around = (ask: Ask) => ask;
  withResponseLimit({ middlewareStack: { add: (middleware) => around = middleware } }, 4);
  const read = async (text: string) => {
    const { response } = await around(() => Promise.resolve({ response: { body: Readable.from([text]) } }))();
    return (await response.body.toArray()).join("");
  };
  assert.equal(await read("1234"), "1234");
  await assert.rejects(read("12345"));
  assert.deepEqual(await around(() => Promise.resolve({ response: {} } as never))(), { response: {} }, "no body");
});
