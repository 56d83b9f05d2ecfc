import assert from "node:assert/strict";
import { replacementAddresses, withAddresses } from "../../../../core/features/apply/joining.ts";

const at = (...hosts) => hosts.map((host) => ({ host, port: 29_001 }));

Deno.test("joining: each configured address is matched to the nearest address of the machine", () => {
  const present = ["127.0.0.1", "172.17.0.1", "10.0.3.8", "10.0.2.77", "fe80::1"];
  assert.deepEqual(replacementAddresses(at("10.0.2.10", "10.0.3.10"), present), at("10.0.2.77", "10.0.3.8"));
});

Deno.test("joining: a machine that already has a configured address is not a new server", () => {
  assert.deepEqual(replacementAddresses(at("10.0.2.10", "10.0.3.10"), ["10.0.2.77", "10.0.3.10"]), []);
  assert.deepEqual(replacementAddresses(at("127.0.0.2"), ["10.0.2.77"]), []);
});

Deno.test("joining: the edit keeps the comments and everything else in the configuration", () => {
  const text =
    "# ours\nservers:\n  a: { interconnect: 10.0.1.10 } # first\n  b:\n    interconnect: 10.0.2.10 # second\n";
  assert.equal(withAddresses(text, "b", at("10.0.2.77")), text.replace("10.0.2.10", "10.0.2.77:29001"));
});
