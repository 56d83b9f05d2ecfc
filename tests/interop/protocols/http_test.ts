/** The monitor `http` against nginx. */
import assert from "node:assert/strict";
import http from "../../../plugins/http/monitor.ts";
import { ServerFixture } from "./fixture.ts";

Deno.test("http: nginx with a P-256 certificate over TLS 1.2, its statuses, and a hang", async () => {
  await using nginx = await ServerFixture.create(http);
  const { directory, port } = nginx;
  const caFile = await nginx.certificate();
  const pages = [200, 301, 401, 403, 404, 407, 502].map((status) => `location /${status} { return ${status} /; }`);
  await Deno.writeTextFile(
    `${directory}/nginx.conf`,
    `daemon off; master_process off; pid pid; events {}
    http { access_log off; server {
      listen 127.0.0.1:${port} ssl; ssl_protocols TLSv1.2; ssl_prefer_server_ciphers off;
      ssl_certificate tls.crt; ssl_certificate_key tls.key; ${pages.join(" ")}
    } }`,
  );
  nginx.start("/usr/sbin/nginx", "-e", "stderr", "-p", directory, "-c", "nginx.conf");
  const page = (status: number): { url: string; caFile: string } => ({
    url: `https://127.0.0.1:${port}/${status}`,
    caFile,
  });
  await nginx.until("normal", page(200));
  assert.deepEqual(await nginx.loggedBy("normal", page(200)), []);
  await nginx.expect("error certificate-invalid", { url: page(200).url });
  for (const status of [401, 407]) await nginx.expect("error login-refused", page(status));
  await nginx.expect("error answer-wrong", page(403));
  for (const status of [301, 401, 403, 404]) await nginx.expect("normal", { ...page(status), statusBelow: 500 });
  await nginx.expect("error answer-wrong", { ...page(502), statusBelow: 500 });
  using _ = nginx.freeze();
  await nginx.expect("error silent", { ...page(200), requestTimeout: "300ms" });
});
