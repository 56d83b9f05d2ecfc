import assert from "node:assert/strict";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { S3Objects } from "../../../../core/aws/s3_client.ts";
import { withBench } from "../../aws/helpers.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { happensWithin } from "../../../kit/wait.ts";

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

for (const repair of ["a new role", "a key in the shared file"]) {
  Deno.test(`after the instance's role is detached, calls succeed again with ${repair}`, () =>
    inDirectory(async (dir) => {
      let [ofRole, valid] = ["ONE", "ONE"];
      await using aws = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
        const { pathname } = new URL(request.url);
        if (pathname === "/latest/api/token") return new Response("token");
        if (pathname.startsWith("/latest/")) {
          if (ofRole === "") return new Response("", { status: 404 });
          if (pathname.endsWith("/")) return new Response("role");
          const Expiration = new Date(Date.now() + 6 * 3_600_000);
          return Response.json({ AccessKeyId: ofRole, SecretAccessKey: "mock", Token: "mock", Expiration });
        }
        return request.headers.get("Authorization")!.includes(`Credential=${valid}/`)
          ? new Response("", { headers: { ETag: '"1"' } })
          : new Response("<Error><Code>InvalidAccessKeyId</Code></Error>", { status: 403 });
      });
      const endpoint = `http://127.0.0.1:${aws.addr.port}`;
      await withBench(async ({ signal }) => {
        const s3 = new S3Objects("votes", { region: "us-east-1", endpoint, imds: createImds() });
        await s3.get("g", signal);
        [ofRole, valid] = ["", "TWO"];
        await assert.rejects(s3.get("g", signal), { symptom: "credentials-invalid" });
        if (repair === "a new role") ofRole = "TWO";
        else await Deno.writeTextFile(`${dir}/keys`, "[default]\naws_access_key_id=TWO\naws_secret_access_key=mock\n");
        // The SDK by itself would wait at least a minute.
        assert.ok(await happensWithin(15_000, () => s3.get("g", signal).then(() => true, () => false), 200));
      }, { env: { AWS_SHARED_CREDENTIALS_FILE: `${dir}/keys`, AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint } });
    }));
}
