/** AWS requirements and responses that occur only in some accounts. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { S3Objects } from "../../../core/aws/s3_client.ts";
import monitor from "../../../plugins/aws-az.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";
import { accessTo } from "../conformance/sandbox_access.ts";

Deno.test("s3: a write has the checksum that a bucket with Object Lock wants", async () => {
  await using bench = await createSandboxBench(vipTopology());
  await using locked = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const sum = createHash("md5").update(await request.text()).digest("base64");
    return new Response(null, {
      status: request.headers.get("Content-MD5") === sum ? 200 : 400,
      headers: { ETag: '"1"' },
    });
  });
  const settings = { imds: bench.context({}).imds, way: accessTo(bench.sandbox, "server2") };
  const objects = new S3Objects("votes", { ...settings, endpoint: `http://127.0.0.1:${locked.addr.port}` });
  assert.match(JSON.stringify(await objects.put("g", null, "{}", new AbortController().signal)), /1/);
});

Deno.test("aws-az: a constrained zone is a warning", async () => {
  await using bench = await createSandboxBench(vipTopology());
  const [zone] = bench.sandbox.region.zones;
  zone.state = "constrained";
  assert.equal((await monitor.check(bench.context({ zone: zone.name }))).status, "warning");
});
