/**
 * Runs the sandbox's mock EC2 on the router of the BGP lab. It prints the environment variables for each server as one
 * line of JSON. The first line on its standard input makes EC2 stop responding, and the second restores it.
 */
import { createInterface } from "node:readline";
import process from "node:process";
import { startSandbox } from "../../../sandbox/mod.ts";
import { ROUTE_SERVER, ROUTER, SERVERS, TOPOLOGY } from "./routed_lab.ts";

const sandbox = await startSandbox(TOPOLOGY, { host: ROUTER });
sandbox.region.routeServers = [{ id: ROUTE_SERVER, asn: 65_000, endpoints: [], peers: [], tableIds: [], routes: [] }];
console.log(JSON.stringify(Object.fromEntries(SERVERS.map((name) => [name, sandbox.env(name)]))));
let isSilent = false;
for await (const _ of createInterface({ input: process.stdin })) {
  isSilent = !isSilent;
  if (isSilent) sandbox.faults.add({ kind: "hang" });
  else sandbox.faults.clear();
}
await sandbox.close();
