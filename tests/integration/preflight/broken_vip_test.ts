/** The findings of a preflight in a cluster with a VIP: one set-up, one thing broken. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Region } from "../../../sandbox/ec2/model.ts";
import { assertFound, type Breakage, onBench, type PreflightBench, problemsOf, type Wanted } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const region = ({ sandbox }: PreflightBench): Region => sandbox.region;
const rowsOf = (bench: PreflightBench) =>
  region(bench).routeTables.flatMap(({ routes }) => routes).filter(({ destination }) => destination === "10.1.0.20/32");

function finds(what: string, broken: Breakage, ...wanted: Wanted[]) {
  Deno.test(`preflight of a VIP finds ${what}`, (t) =>
    onBench("vip", broken, async (bench) => await wording(t, assertFound(await bench.run(), ...wanted))));
}

Deno.test("preflight of the guide's cluster with a VIP finds no problem, and changes nothing", () =>
  onBench("vip", {}, async (bench) => {
    const before = structuredClone(region(bench));
    const report = await bench.run();
    assert.deepEqual(problemsOf(report), []);
    assert.ok(report.findings.length > 20);
    assert.deepEqual(region(bench), before);
    const dry = bench.sandbox.calls.list().filter(({ action }) => !action.startsWith("Describe"));
    assert.ok(dry.length >= 4 && dry.every(({ params }) => params.DryRun === "true"));
  }));

finds("a VIP inside the VPC", {
  world: (bench) => void region(bench).vpcs[0]!.cidrBlocks.push("10.1.0.0/16"),
}, ["error", 7, "awsvip1"]);

Deno.test("preflight of a VIP finds a VPC that does not exist", () =>
  onBench("vip", { file: [["vpc-1234abcd", "vpc-99999999"]] }, async (bench) => {
    const found = problemsOf(await bench.run());
    assert.ok(found.some(({ code, message }) => code === 5 && /vpc ID 'vpc-99999999' does not exist/.test(message)));
  }));

finds("an ENI that does not exist", {
  file: [["eni: eni-5a3a7902", "eni: eni-99999999"]],
}, ["error", 5, "awsvip1"]);

Deno.test("preflight of a VIP finds ENIs that are interchanged", (t) =>
  onBench("vip", {
    file: [["eni-5a3a7902", "eni-0"], ["eni-4bc00502", "eni-5a3a7902"], ["eni-0", "eni-4bc00502"]],
  }, async (bench) => {
    await wording(t, assertFound(await bench.run(), ["error", 5, "awsvip1"]));
  }));

finds("a source/destination check that is on", {
  world: (bench) => {
    region(bench).networkInterfaces.find(({ id }) => id === "eni-5a3a7902")!.sourceDestCheck = true;
  },
}, ["error", 20, "awsvip1"]);

finds("a route table without a row for the VIP", {
  world: (bench) => {
    const table = region(bench).routeTables.find(({ id }) => id === "rtb-0000a002")!;
    table.routes = table.routes.filter(({ destination }) => destination !== "10.1.0.20/32");
  },
}, ["warning", 48, "awsvip1"]);

finds(
  "that no route table has a row for the VIP",
  {
    world: (bench) => {
      for (const table of region(bench).routeTables) {
        table.routes = table.routes.filter(({ destination }) => destination !== "10.1.0.20/32");
      }
    },
  },
  ["error", 5, "awsvip1"],
);

finds("another cluster that has the same VIP", {
  world: (bench) => {
    const nat = region(bench).networkInterfaces.find(({ description }) => description === "NAT1")!;
    rowsOf(bench)[0]!.eniId = nat.id;
  },
}, ["error", 44, "awsvip1"]);

finds(
  "routes that lead into a black hole",
  {
    world: (bench) => {
      region(bench).instances.find(({ tags }) => tags.Name === "server1")!.state = "stopped";
    },
  },
  // One for each route table.
  ...Array<Wanted>(3).fill(["warning", 48, "awsvip1"]),
);

finds("a NAT instance that is stopped", {
  world: (bench) => {
    region(bench).instances.find(({ tags }) => tags.Name === "NAT2")!.state = "stopped";
  },
}, ["error", 47, "awsvip1"]);

finds(
  "that routes may not be replaced",
  {
    allow: ["ec2:Describe*", "ec2:StopInstances"],
  },
  // One for each route table.
  ...Array<Wanted>(3).fill(["error", 5, "awsvip1"]),
);

finds("that other servers may not be stopped", {
  allow: ["ec2:Describe*", "ec2:ReplaceRoute"],
}, ["error", 5, "fence of server1"]);

finds("that the zone's state may not be read", {
  allow: [
    "ec2:DescribeV*",
    "ec2:DescribeR*",
    "ec2:DescribeN*",
    "ec2:DescribeS*",
    "ec2:DescribeI*",
    "ec2:ReplaceRoute",
    "ec2:StopInstances",
  ],
}, ["error", 5, "awsazw1"]);

finds(
  "a security group that does not let heartbeats in",
  {
    world: (bench) => {
      const group = region(bench).securityGroups[0]!;
      group.rules = group.rules.filter(({ protocol }) => protocol !== "udp");
    },
  },
  ["error", 42, "server1 -> server2"],
  ["error", 42, "server2 -> server1"],
);

finds("a network ACL that denies heartbeats", {
  world: (bench) => {
    const acl = region(bench).networkAcls[0]!;
    acl.entries.push({
      number: 50,
      egress: false,
      allow: false,
      protocol: "17",
      cidr: "10.0.110.0/24",
      fromPort: 7_000,
      toPort: 8_000,
    });
  },
}, ["error", 42, "server1 -> server2"]);

Deno.test("preflight of a VIP finds that EC2 is unreachable", () =>
  onBench("vip", {
    file: [["timeout: 3s }\nservers", "timeout: 300ms }\nservers"]],
    world: ({ sandbox }) => void sandbox.faults.add({ kind: "unreachable" }),
  }, async (bench) => {
    const found = problemsOf(await bench.run({ thorough: false }));
    assert.ok(found.some(({ subject, code, status }) => subject === "awsvip1" && code === 6 && status === "unknown"));
    assert.ok(!found.some(({ status, subject }) => status === "error" && subject.startsWith("awsvip1")));
  }));

finds("a start script that is not there", {
  file: [["start: [FOLDER/start.sh]", "start: [FOLDER/other.sh]"]],
}, ["error", 99, "app1"]);

finds("a stop script that its interpreter would not find", {
  file: [["sh, FOLDER/start.sh", "sh, FOLDER/stop.sh"]],
}, ["error", 99, "app1"]);

finds("a start script that may not be executed", {
  world: ({ directory }) => Deno.chmod(join(directory, "start.sh"), 0o644),
}, ["error", 99, "app1"]);

finds("a service that is not installed", {
  world: ({ directory }) => Deno.remove(join(directory, "machine/services/db")),
}, ["error", 5, "db1"]);

finds(
  "a tie-breaker that does not answer",
  {
    world: ({ directory }) => Deno.remove(join(directory, "machine/reach/10.0.10.100")),
  },
  ["error", 6, "nat"],
  ["error", 6, "ipw1"],
);
