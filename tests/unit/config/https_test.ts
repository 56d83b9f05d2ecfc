/** Where the status endpoint may listen. */
import assert from "node:assert/strict";
import { placeOf, problemsIn, read, unnumbered, yaml } from "./fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const FILES: Readonly<Record<string, readonly [text: string, ...places: string[]]>> = {
  "https without a certificate": [
    yaml({ top: "https: { listen: 0.0.0.0:7712, key: tls.key }" }),
    "2:1 https.certificate",
  ],
  "https at the port of something else": [
    yaml({ top: "https: { listen: 0.0.0.0:7711, certificate: tls.crt, key: tls.key }" }),
    "2:18 https.listen",
  ],
};

for (const [name, [text, ...places]] of Object.entries(FILES)) {
  Deno.test(`config, https: ${name}`, async (t) => {
    const problems = await problemsIn(text);
    assert.deepEqual(problems.map(placeOf), places);
    await wording(t, problems.map(unnumbered));
  });
}

Deno.test("config, https: the endpoint for other machines may have the port of status at its own address", async () => {
  const at = "{ listen: 10.0.110.10:7711, certificate: /tls.crt, key: /tls.key }";
  const { https, warnings } = await read(yaml({ top: `https: ${at}` }));
  assert.deepEqual(https, { at: { host: "10.0.110.10", port: 7711 }, certificate: "/tls.crt", key: "/tls.key" });
  assert.deepEqual(warnings, []);
});
