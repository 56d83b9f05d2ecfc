import assert from "node:assert/strict";
import { defaultRouteFinding, runCheck } from "../../../plugins/lib/aws_findings.ts";

Deno.test("findings: only the default route is the way out of a subnet", () => {
  const local = { destination: "10.0.0.0/16", target: "local", state: "active" };
  const find = (...routes: object[]) =>
    defaultRouteFinding(
      "vip",
      [{ id: "rtb-1", main: true, subnetIds: [], routes } as never],
      { subnetId: "s" } as never,
    );
  assert.match(find(local).message, /has no default route/);
  for (const destination of ["0.0.0.0/0", "::/0"]) {
    assert.match(find(local, { destination, target: "nat-1", state: "active" }).message, /points to nat-1$/);
    assert.match(find(local, { destination, target: "nat-1", state: "blackhole" }).message, /no longer exists/);
  }
});

Deno.test("findings: a check that fails is a finding, so that the others still run", async () => {
  const [finding] = await runCheck("vip", () => Promise.reject(new Error("EC2 is away")));
  assert.match(finding!.message, /EC2 is away/);
});
