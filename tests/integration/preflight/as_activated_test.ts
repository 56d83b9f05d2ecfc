/** Preflight checks exactly what an activation will do, because both work from the same description. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { exec } from "../../../core/os/exec.ts";
import { activateContext } from "../../../core/plugin/context.ts";
import { Fault } from "../../../core/base/fault.ts";
import vip from "../../../plugins/aws-vip/resource.ts";
import type { Region } from "../../../sandbox/ec2/model.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";
import { assertFound, onBench, type PreflightBench, problemsOf } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const VIP = "10.1.0.20/32";
const GATEWAY = "rtb-000000ed9e";
const UNUSED = "rtb-0000a0b1";
const EIP_ENI = "eni-3c8a1e5f";

const region = ({ sandbox }: PreflightBench): Region => sandbox.region;

/** A table of the internet gateway, and one that no subnet uses. */
function addTables({ routeTables, vpcs }: Region): void {
  const [{ vpcId } = { vpcId: "" }] = routeTables;
  const common = () => ({ vpcId, main: false, associations: [], routes: [], tags: {} });
  const gatewayId = vpcs.find(({ id }) => id === vpcId)?.internetGatewayId ?? "igw-0000ba70";
  routeTables.push({ ...common(), id: GATEWAY, gatewayId }, { ...common(), id: UNUSED });
}

const routed = ({ routeTables }: Region) =>
  routeTables.filter(({ routes }) => routes.some(({ destination }) => destination === VIP)).map(({ id }) => id).sort();

Deno.test("createRoute: what preflight says that activation adds is what it adds; a gateway's table is left alone by both", async () => {
  let announced: string[] = [];
  let before: string[] = [];
  await onBench("vip", {
    file: [["ip: 10.1.0.20,", "ip: 10.1.0.20, createRoute: true,"]],
    world: (bench) => addTables(region(bench)),
  }, async (bench) => {
    before = routed(region(bench));
    const report = await bench.run();
    assert.deepEqual(problemsOf(report), []);
    announced = report.findings.flatMap(({ message }) =>
      /^(rtb-\w+) has no route /.exec(message)?.[1] ??
        []
    );
    const tried = bench.sandbox.calls.list({ action: "CreateRoute" }).map(({ params }) => params.RouteTableId);
    assert.deepEqual(tried.sort(), announced.toSorted());
  });
  assert.ok(announced.includes(UNUSED) && !announced.includes(GATEWAY), announced.join());
  await using bench = await createSandboxBench(vipTopology());
  addTables(bench.sandbox.region);
  const options = { ip: "10.1.0.20", vpc: "vpc-1234abcd", eni: bench.eni, createRoute: true };
  await vip.activate(activateContext(bench.context(options) as never, "failover", 2));
  assert.deepEqual(routed(bench.sandbox.region), [...before, ...announced].sort());
});

Deno.test("createRoute: preflight finds a listed gateway table before the activation fails on it", (t) =>
  onBench("vip", {
    file: [["ip: 10.1.0.20,", `ip: 10.1.0.20, createRoute: true, tables: [rtb-0000ab01, ${GATEWAY}],`]],
    world: (bench) => addTables(region(bench)),
  }, async (bench) => {
    await wording(t, assertFound(await bench.run(), ["error", 5, "awsvip1"]));
    assert.ok(
      bench.sandbox.calls.list({ action: "CreateRoute" }).every(({ params }) => params.RouteTableId !== GATEWAY),
    );
  }));

Deno.test("sourceDestCheck: disable: preflight tests the call that turns the check off, and only where it is on", async (t) => {
  const file: [string, string][] = [["ip: 10.1.0.20,", "ip: 10.1.0.20, sourceDestCheck: disable,"]];
  const action = "ModifyNetworkInterfaceAttribute";
  const eniOf = (bench: PreflightBench) => region(bench).networkInterfaces.find(({ id }) => id === "eni-5a3a7902")!;
  const on = (bench: PreflightBench) => void (eniOf(bench).sourceDestCheck = true);
  await onBench("vip", { file, world: on }, async (bench) => {
    assertFound(await bench.run());
    assert.deepEqual(bench.sandbox.calls.list({ action }).map(({ params }) => params.DryRun), ["true"]);
    assert.equal(eniOf(bench).sourceDestCheck, true);
  });
  const allow = ["ec2:Describe*", "ec2:ReplaceRoute", "ec2:StopInstances"];
  await onBench(
    "vip",
    { file, world: on, allow },
    async (bench) => await wording(t, assertFound(await bench.run(), ["error", 5, "awsvip1"])),
  );
  await onBench("vip", { file, allow }, async (bench) => void assertFound(await bench.run()));
});

Deno.test("preflight of an Elastic IP finds that the standby would permanently lose its own Elastic IP", (t) =>
  onBench("eip", {
    world: (bench) => {
      const eni = region(bench).networkInterfaces.find(({ id }) => id === EIP_ENI)!;
      region(bench).addresses.push({
        allocationId: "eipalloc-0000000e",
        publicIp: "203.0.113.9",
        association: { id: "eipassoc-0000000e", eniId: eni.id, privateIp: eni.privateIps[0]! },
        tags: {},
      });
    },
  }, async ({ run }) => await wording(t, assertFound(await run(), ["error", 47, "awseip1"]))));

Deno.test("preflight of an Elastic IP tests the exact association, including its private address", async (t) => {
  const wrong = "privateIp: 10.0.99.99 ";
  const own = `eni: ${EIP_ENI} }`;
  await onBench(
    "eip",
    { file: [[own, `eni: ${EIP_ENI}, ${wrong}}`]] },
    async ({ run }) => await wording(t, assertFound(await run(), ["error", 5, "awseip1"])),
  );
  // A secondary address that the interface has.
  await onBench("eip", {
    file: [[own, `eni: ${EIP_ENI}, ${wrong}}`]],
    world: (bench) =>
      void region(bench).networkInterfaces.find(({ id }) => id === EIP_ENI)!.privateIps.push("10.0.99.99"),
  }, async ({ run, sandbox }) => {
    assertFound(await run());
    const tried = sandbox.calls.list({ action: "AssociateAddress" });
    assert.deepEqual(tried.map(({ params }) => params.PrivateIpAddress), ["10.0.99.99"]);
  });
});

Deno.test("preflight of an Elastic IP knows about a private address that the group itself assigns", () =>
  onBench("eip", {
    file: [
      [`eni: ${EIP_ENI} }`, `eni: ${EIP_ENI}, privateIp: 10.0.20.77 }`],
      [
        "      awseip1:",
        "      awsip1: { type: aws-secondary-ip, ip: 10.0.20.77, eni: eni-249f6c6d, individually: { server2: { eni: " +
        `${EIP_ENI} } } }\n      awseip1:`,
      ],
    ],
  }, async ({ run }) => {
    const { findings } = await run();
    assert.ok(
      findings.some(({ subject, status, message }) =>
        subject === "awseip1" && status === "ok" &&
        /10\.0\.20\.77 .*eni-3c8a1e5f .*aws-secondary-ip/
          .test(message)
      ),
      JSON.stringify(findings.filter(({ subject }) => subject === "awseip1")),
    );
    assert.ok(!findings.some(({ subject, status }) => subject === "awseip1" && status === "error"));
  }));

for (
  const [what, spot, allow, wanted] of [
    ["a one-time Spot instance", "one-time", undefined, ["error", 5, "fence of server1"]],
    ["a Spot instance whose request may not be read", "one-time", ["ec2:DescribeSpot*"], [
      "warning",
      5,
      "fence of server1",
    ]],
    ["a persistent one", "persistent", undefined, undefined],
  ] as const
) {
  Deno.test(`preflight of a fence: ${what}`, (t) =>
    onBench("vip", {
      ...(allow === undefined ? {} : {
        allow: ["V", "R", "N", "Se", "Su", "I", "A"].map((start) => `ec2:Describe${start}*`)
          .concat("ec2:ReplaceRoute", "ec2:StopInstances"),
      }),
      world: (bench) => {
        region(bench).instances.find(({ tags }) => tags.Name === "server1")!.spot = spot;
      },
    }, async ({ run }) => {
      if (wanted === undefined) assertFound(await run());
      else await wording(t, assertFound(await run(), [...wanted]));
    }));
}

Deno.test("preflight and start both report that a script with CRLF line endings exists, but its interpreter does not", async (t) => {
  const path = (directory: string) => join(directory, "start.sh");
  await onBench("vip", {
    world: ({ directory }) => Deno.writeTextFile(path(directory), "#!/bin/sh\r\nexit 0\r\n"),
  }, async ({ run, directory }) => {
    await wording(
      t,
      assertFound(
        await run(),
        ["error", 99, "app1"],
        ["error", 99, "app1"],
      ),
    );
    await assert.rejects(
      () => exec([path(directory)], { signal: new AbortController().signal }),
      (error) => {
        assert.ok(error instanceof Fault);
        assert.match(
          error.message,
          /start\.sh .*carriage return.*\/bin\/sh/,
        );
        assert.match(error.remedy, /sed -i/);
        return true;
      },
    );
    // The same for a name that is looked up in PATH.
    await assert.rejects(
      () => exec(["start.sh"], { env: { PATH: directory }, signal: new AbortController().signal }),
      /start\.sh .*carriage return/,
    );
    await Deno.writeTextFile(path(directory), "#!/bin/sh -e\r\nexit 0\r\n");
    const passed = problemsOf(await run()).map(({ message }) => message).join();
    assert.match(passed, /carriage return.*\/bin\/sh .*"-e\\r" .*"-e"/);
    await Deno.writeTextFile(path(directory), "#!/opt/nosuch/interpreter -x\n");
    const missing = problemsOf(await run()).map(({ message }) => message).join();
    assert.match(missing, /start\.sh .*interpreter \/opt\/nosuch\/interpreter/);
    await assert.rejects(
      () => exec([path(directory)], { signal: new AbortController().signal }),
      /start\.sh .*interpreter \/opt\/nosuch\/interpreter/,
    );
  });
});
