/** Where the status endpoint may listen. */
import assert from "node:assert/strict";
import { problemsOf, read, yaml } from "./fakes.ts";

const FILES: Readonly<Record<string, readonly [text: string, ...lines: string[]]>> = {
  "https without a certificate": [
    yaml({ top: "https: { listen: 0.0.0.0:7712, key: tls.key }" }),
    "2:1: https.certificate: is missing: PEM file with this server's TLS certificate and any intermediate " +
    "certificates; reloaded when it changes",
  ],
  "https at the port of something else": [
    yaml({ top: "https: { listen: 0.0.0.0:7711, certificate: tls.crt, key: tls.key }" }),
    "2:18: https.listen: the status endpoint already uses port 7711 on that address; choose another port",
  ],
};

for (const [name, [text, ...lines]] of Object.entries(FILES)) {
  Deno.test(`config, https: ${name}`, async () => {
    assert.deepEqual(await problemsOf(text), lines.map((line) => `cluster.yaml:${line}`));
  });
}

Deno.test("config, https: the endpoint for other machines may have the port of status at its own address", async () => {
  const at = "{ listen: 10.0.110.10:7711, certificate: /tls.crt, key: /tls.key }";
  const { https, warnings } = await read(yaml({ top: `https: ${at}` }));
  assert.deepEqual(https, { at: { host: "10.0.110.10", port: 7711 }, certificate: "/tls.crt", key: "/tls.key" });
  assert.deepEqual(warnings, []);
});
