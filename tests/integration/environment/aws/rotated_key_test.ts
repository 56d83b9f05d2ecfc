import assert from "node:assert/strict";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { S3Objects } from "../../../../core/aws/s3_client.ts";
import { withBench } from "../../aws/helpers.ts";
import { inDirectory } from "../../../kit/directory.ts";

Deno.test("no call fails when the key in the shared credentials file is rotated, and a rejected key is not sent twice", () =>
  inDirectory(async (dir) => {
    let valid = "";
    const used: string[] = [];
    await using aws = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
      const isEc2 = await request.text() !== "";
      used.push(/Credential=(\w+)/.exec(request.headers.get("Authorization")!)![1]!);
      if (used.at(-1) === valid) return new Response("<Response/>", { headers: { ETag: '"1"' } });
      const error = `<Error><Code>${isEc2 ? "AuthFailure" : "InvalidAccessKeyId"}</Code></Error>`;
      return new Response(isEc2 ? `<Response><Errors>${error}</Errors></Response>` : error, { status: 403 });
    });
    const endpoint = `http://127.0.0.1:${aws.addr.port}`;
    await withBench(async ({ leased, signal }) => {
      const s3 = new S3Objects("votes", { region: "us-east-1", endpoint, imds: createImds() });
      const route = { tableId: "rtb-1", destination: "10.1.0.20/32", eniId: "eni-1" };
      for (valid of ["ONE", "TWO"]) {
        await Deno.writeTextFile(`${dir}/keys`, `[default]\naws_access_key_id=${valid}\naws_secret_access_key=mock\n`);
        await s3.get("g", signal);
        await leased(() => 60_000).replaceRoute(route, { signal });
      }
      valid = "THREE";
      await assert.rejects(s3.get("g", signal), { symptom: "credentials-invalid" });
      assert.deepEqual(used, ["ONE", "ONE", "ONE", "TWO", "ONE", "TWO", "TWO"]);
    }, { env: { AWS_SHARED_CREDENTIALS_FILE: `${dir}/keys`, AWS_ENDPOINT_URL_EC2: endpoint } });
  }));
