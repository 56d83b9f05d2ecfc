import assert from "node:assert/strict";
import { isLoopback } from "../../../core/base/ip_address.ts";

Deno.test("loopback: addresses of this machine and localhost, but no name that begins or ends like them", () => {
  for (const host of ["127.0.0.1", "127.1.2.3", "::1", "localhost"]) assert.equal(isLoopback(host), true, host);
  const others = [
    "127.0.0.1.example.com",
    "127.example.com",
    "localhost.example.com",
    "my-localhost",
    "::2",
    "10.0.0.1",
  ];
  for (const host of [...others, "0.0.0.0", ""]) assert.equal(isLoopback(host), false, host);
});
