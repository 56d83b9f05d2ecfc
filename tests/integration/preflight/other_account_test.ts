/** The findings of the preflight about route tables in another account, which are accessed by assuming a role. */
import { assertFound, type Breakage, onBench, type PreflightBench, problemsOf } from "./bench.ts";
import assert from "node:assert/strict";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const ACCOUNT = "222233334444";
const ROLE = `arn:aws:iam::${ACCOUNT}:role/baton-routes`;
const THEIRS = "rtb-0000a002";
const NO_ROUTE = /10\.1\.0\.20\/32 .*\brole arn:\S+; .*createRoute: true/;

/** Runs a test with `options` on the VIP, and a table in another account with or without a route for it. */
function withOtherAccount(
  options: string,
  { routed, theirs = true, allow = [] }: { routed: boolean; theirs?: boolean; allow?: string[] },
): Breakage {
  return {
    file: [["ip: 10.1.0.20,", `ip: 10.1.0.20, ${options},`]],
    roles: { [ROLE]: { allow: ["ec2:DescribeRouteTables", ...allow] } },
    world: ({ sandbox }: PreflightBench) => {
      const table = sandbox.region.routeTables.find(({ id }) => id === THEIRS)!;
      if (theirs) table.ownerId = ACCOUNT;
      if (!routed) table.routes = table.routes.filter(({ destination }) => destination !== "10.1.0.20/32");
    },
  };
}

Deno.test("preflight of a VIP names the tables that a role can access", () =>
  onBench(
    "vip",
    withOtherAccount(`assumeRole: ["${ROLE}"]`, { routed: true, allow: ["ec2:ReplaceRoute"] }),
    async (bench) => {
      const report = await bench.run();
      assert.deepEqual(problemsOf(report), []);
      assert.ok(report.findings.some(({ message }) => message === `${ROLE} has access to ${THEIRS}`));
    },
  ));

Deno.test("preflight of a VIP finds a role whose table has no route for it", () =>
  onBench("vip", withOtherAccount(`assumeRole: ["${ROLE} ${THEIRS}"]`, { routed: false }), async (bench) => {
    const report = await bench.run();
    assert.ok(
      problemsOf(report).some(({ status, message, remedy }) =>
        status === "error" && NO_ROUTE.test(`${message}; ${remedy}`)
      ),
    );
  }));

Deno.test("preflight of a VIP accepts a table in another account if the activation will add the route", () =>
  onBench(
    "vip",
    withOtherAccount(`createRoute: true, assumeRole: ["${ROLE}"]`, { routed: false, allow: ["ec2:CreateRoute"] }),
    async (bench) => {
      const report = await bench.run();
      assert.deepEqual(problemsOf(report), []);
      assert.ok(report.findings.some(({ message }) => message === `${ROLE} has access to ${THEIRS}`));
    },
  ));

Deno.test("preflight of a VIP finds a role whose account has no table in the VPC", (t) =>
  onBench(
    "vip",
    withOtherAccount(`createRoute: true, assumeRole: ["${ROLE}"]`, { routed: true, theirs: false }),
    async (bench) => await wording(t, assertFound(await bench.run(), ["error", 5, "awsvip1"])),
  ));

for (
  const [routed, options, action] of [[true, "", "ReplaceRoute"], [
    false,
    "createRoute: true, ",
    "CreateRoute",
  ]] as const
) {
  Deno.test(`preflight of a VIP finds a role that may read its tables but not call ${action}`, (t) =>
    onBench("vip", withOtherAccount(`${options}assumeRole: ["${ROLE}"]`, { routed }), async (bench) => {
      await wording(t, assertFound(await bench.run(), ["error", 5, "awsvip1"]));
    }));
}
