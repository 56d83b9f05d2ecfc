/** The checks of a VPC Route Server, through the real SDK against the sandbox. No BIRD runs here. */
import assert from "node:assert/strict";
import { iamPolicy } from "../../../core/features/cloudformation/iam_policy.ts";
import { installedRoute } from "../../../plugins/bgp/monitor.ts";
import type { Region, RouteServer } from "../../../sandbox/ec2/model.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";
import { onBench, problemsOf } from "./bench.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const [ID, IP, ENDPOINT, OWN] = ["rs-0123456789abcdef0", "10.1.0.30", "10.0.120.250", "10.0.120.100"];
const RESOURCE = `bgp1: { type: bgp, ip: ${IP}, routeServer: ${ID}, peers: [${ENDPOINT}], asn: 65001, peerAsn: 65000,
        socket: FOLDER/bird.ctl, folder: FOLDER/bird }\n      db1:`;

/** Adds a route server that fits server2, and returns it. */
function addRouteServer(region: Region): RouteServer {
  const server: RouteServer = {
    id: ID,
    asn: 65_000,
    endpoints: [{ id: "rse-1", vpcId: "vpc-1234abcd", subnetId: "subnet-0000002b", ip: ENDPOINT }],
    peers: [{ id: "rsp-1", endpointId: "rse-1", ip: OWN, asn: 65_001, bfd: true }],
    tableIds: region.routeTables.filter(({ associations }) => associations.length > 0).map(({ id }) => id),
    routes: [],
  };
  region.routeServers = [server];
  const ways = [[true, "tcp", 179], [true, "udp", 3784], [false, "udp", 3784]] as const;
  for (const [egress, protocol, port] of ways) {
    region.securityGroups[0]!.rules.push({ egress, protocol, fromPort: port, toPort: port, cidr: "10.0.120.0/24" });
  }
  return server;
}

const staticRoute = { destination: `${IP}/32`, eniId: "eni-4bc00502", origin: "CreateRoute" } as const;
const tableOf = (region: Region) => region.routeTables.find(({ id }) => id === "rtb-0000ab01")!;

const BREAKS: [label: string, breakIt: (server: RouteServer, region: Region) => unknown][] = [
  ["no mistake", () => {}],
  ["the same address in another VPC", (_, { networkInterfaces }) => {
    const own = networkInterfaces.find(({ id }) => id === "eni-5a3a7902")!;
    networkInterfaces.unshift({ ...own, id: "eni-0000cafe", vpcId: "vpc-0000cafe", sourceDestCheck: true });
  }],
  ["no such route server", (server) => server.id = "rs-1"],
  ["another ASN", (server) => server.asn = 64_512],
  ["route persistence", (server) => server.persistsRoutes = true],
  ["no propagation", (server) => server.tableIds = []],
  ["a table without propagation", (server) => server.tableIds.pop()],
  ["no endpoint at the address", (server) => server.endpoints[0]!.ip = "10.0.120.9"],
  ["no peer for this server", (server) => server.peers[0]!.ip = "10.0.110.100"],
  ["a peer with another ASN", (server) => server.peers[0]!.asn = 65_002],
  ["a peer without BFD", (server) => server.peers[0]!.bfd = false],
  ["an endpoint in another subnet", ({ endpoints }) => {
    endpoints[0]!.subnetId = "subnet-0000002a";
  }],
  ["BFD is filtered", (_, region) => region.securityGroups[0]!.rules.pop()],
  ["a static route", (_, region) => tableOf(region).routes.push(staticRoute)],
  ["the source/destination check is on", (_, { networkInterfaces }) => {
    networkInterfaces.find(({ id }) => id === "eni-5a3a7902")!.sourceDestCheck = true;
  }],
];

Deno.test("route server: each mistake gives one finding, with the least-privilege policy", async (t) => {
  const file: [string, string][] = [["db1:", RESOURCE]];
  let allow: string[] = [];
  await onBench("vip", { file }, ({ config }) => {
    allow = iamPolicy(config, {}).actions.map(({ action }) => action);
    return Promise.resolve();
  });
  await onBench("vip", { file, allow }, async ({ sandbox: { region }, run }) => {
    const before = structuredClone(region);
    const lines: string[] = [];
    for (const [label, breakIt] of BREAKS) {
      Object.assign(region, structuredClone(before));
      breakIt(addRouteServer(region), region);
      const found = problemsOf(await run()).filter(({ subject, symptom }) =>
        subject === "bgp1" && symptom !== "bird-unusable"
      )
        .map(({ status, message, remedy }) => `${status}: ${message}; ${remedy}`);
      assert.ok(found.length <= 1, found.join("\n"));
      lines.push(`${label}: ${found[0] ?? "no finding"}`);
    }
    await wording(t, lines);
  });
});

Deno.test("route server: the monitor reports what is installed, and never an error", async (t) => {
  await using bench = await createSandboxBench(vipTopology());
  const { region, faults, calls } = bench.sandbox;
  const server = addRouteServer(region);
  const os = { nics: () => Promise.resolve([{ name: "eth0", mac: "", addresses: [{ ip: OWN, prefix: 24 }] }]) };
  const checkOnce = async (memory = new Map()) => {
    const { status, message } = await installedRoute({ ...bench.context({ ip: IP }), os, memory } as never, ID);
    return `${status}: ${message}`;
  };
  const memory = new Map();
  assert.match(await checkOnce(memory), /^warning: .* has no route for 10.1.0.30 yet/);
  server.routes = ["10.0.110.100", OWN].map((nextHop) => ({ destination: `${IP}/32`, nextHop }));
  assert.match(await checkOnce(memory), /^warning: .* to 10.0.110.100, not to this server/);
  server.routes.shift();
  assert.match(await checkOnce(memory), /^normal: .* installed the route in rtb-0000ab01, rtb-0000a002, rtb-0000b002$/);
  const callsBefore = calls.list().length;
  await checkOnce(memory);
  assert.equal(calls.list().length, callsBefore, "a good verdict stands for a while");
  tableOf(region).routes.push(staticRoute);
  assert.match(await checkOnce(), /^warning: rtb-0000ab01 has rejected the route .* a static route/);
  server.tableIds = [];
  await wording(t, await checkOnce());
  faults.add({ kind: "hang" });
  assert.match(
    await checkOnce(),
    /^normal: .*: GetRouteServerRoutingDatabase/,
  );
});
