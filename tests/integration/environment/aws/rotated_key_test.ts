import assert from "node:assert/strict";
import { createImds } from "../../../../core/aws/imds_client.ts";
import { S3Objects } from "../../../../core/aws/s3_client.ts";
import { withBench } from "../../aws/helpers.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { happensWithin, until } from "../../../kit/wait.ts";

const ROLE_LIFETIME_MS = 6 * 3_600_000;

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

/**
 * Runs `work` with a read from a bucket that only `keys.valid` may use. The instance's role has the key `keys.ofRole`,
 * and the shared AWS files are `keys` and `config` in `dir`.
 */
async function withBucket(dir, keys, work) {
  await using aws = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { pathname } = new URL(request.url);
    if (pathname === "/latest/api/token") return new Response("token");
    if (pathname.startsWith("/latest/")) {
      if (keys.ofRole === "") return new Response("", { status: 404 });
      if (pathname.endsWith("/")) return new Response("role");
      const Expiration = new Date(Date.now() + ROLE_LIFETIME_MS);
      return Response.json({ AccessKeyId: keys.ofRole, SecretAccessKey: "mock", Token: "mock", Expiration });
    }
    const key = /Credential=(\w+)/.exec(request.headers.get("Authorization")!)![1];
    if (key === keys.valid) return new Response("", { headers: { ETag: '"1"' } });
    const code = key === keys.ofRole ? "AccessDenied" : "InvalidAccessKeyId";
    return new Response(`<Error><Code>${code}</Code></Error>`, { status: 403 });
  });
  const endpoint = `http://127.0.0.1:${aws.addr.port}`;
  const files = { AWS_SHARED_CREDENTIALS_FILE: `${dir}/keys`, AWS_CONFIG_FILE: `${dir}/config` };
  await withBench(({ signal }) => {
    const s3 = new S3Objects("votes", { region: "us-east-1", endpoint, imds: createImds() });
    return work(() => s3.get("g", signal));
  }, { env: { ...files, AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint } });
}

const succeeds = (call) => call.then(() => true, () => false);

/** Configures a `credential_process` that runs `before`, and then prints `key`. */
async function writeProcess(dir, key, before = "") {
  const printed = JSON.stringify({ Version: 1, AccessKeyId: key, SecretAccessKey: "mock" });
  await Deno.writeTextFile(`${dir}/process.sh`, `cd "$(dirname "$0")"\n${before}\necho '${printed}'\n`);
  await Deno.writeTextFile(`${dir}/config`, `[default]\ncredential_process=/bin/sh ${dir}/process.sh\n`);
}

for (const repair of ["a new role", "a key in the shared file"]) {
  Deno.test(`after the instance's role is detached, calls succeed again with ${repair}`, () =>
    inDirectory(async (dir) => {
      const keys = { ofRole: "ONE", valid: "ONE" };
      await withBucket(dir, keys, async (get) => {
        await get();
        Object.assign(keys, { ofRole: "", valid: "TWO" });
        await assert.rejects(get(), { symptom: "credentials-invalid" });
        if (repair === "a new role") keys.ofRole = "TWO";
        else await Deno.writeTextFile(`${dir}/keys`, "[default]\naws_access_key_id=TWO\naws_secret_access_key=mock\n");
        // The SDK by itself would wait at least a minute.
        assert.ok(await happensWithin(15_000, () => succeeds(get()), 200));
      });
    }));
}

Deno.test("a credential_process that hangs is started only once", () =>
  inDirectory((dir) => {
    const keys = { ofRole: "", valid: "ONE" };
    return withBucket(dir, keys, async (get) => {
      await writeProcess(dir, "ONE");
      await get();
      keys.valid = "TWO";
      await writeProcess(dir, "TWO", "echo run >>runs; while [ -e config ] && [ ! -e go ]; do sleep 0.1; done");
      // Each call waits for as long as the interval between two reloads.
      for (let call = 0; call < 3; call++) await assert.rejects(get(), { symptom: "credentials-invalid" });
      // Once it has ended, a call that was signed with the old key may start it again.
      assert.equal(await until("it runs", () => Deno.readTextFile(`${dir}/runs`).catch(() => "")), "run\n");
      await Deno.writeTextFile(`${dir}/go`, "");
      await until("the new key is used", () => succeeds(get()));
    });
  }));

Deno.test("a client that fell back to a role without the permission returns to its credential_process", () =>
  inDirectory((dir) => {
    const keys = { ofRole: "ROLE1", valid: "ONE" };
    return withBucket(dir, keys, async (get) => {
      await writeProcess(dir, "ONE");
      await get();
      keys.valid = "TWO";
      await writeProcess(dir, "TWO", "exit 1");
      await until("the role is used", () => get().catch(({ symptom }) => symptom === "access-denied"));
      await writeProcess(dir, "TWO");
      keys.ofRole = "ROLE2";
      const { now } = Date;
      Date.now = () => now() + ROLE_LIFETIME_MS;
      try {
        await until("the process's key is used", () => succeeds(get()), { withinMs: 15_000, everyMs: 200 });
      } finally {
        Date.now = now;
      }
    });
  }));
