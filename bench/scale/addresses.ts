/**
 * Measures the round trips to EC2 that the activation of an address needs, with the real SDK against the sandbox.
 *
 * @module
 */
import { activateContext } from "../../core/plugin/context.ts";
import type { ResourcePlugin } from "../../core/plugin/contract.ts";
import awsEip from "../../plugins/aws-eip/resource.ts";
import awsVip from "../../plugins/aws-vip/resource.ts";
import { eipTopology, type Region, type Topology, vipTopology } from "../../sandbox/mod.ts";
import { createSandboxBench } from "../../tests/integration/conformance/sandbox_bench.ts";
import { happensWithin } from "../../tests/kit/wait.ts";
import { EC2_LATENCY_MS } from "../../tests/lab/network/kinds.ts";
import type { Bench } from "../part.ts";
import { curves } from "../report/charts.ts";
import { median } from "../report/figure.ts";

const VIP = "10.1.0.20";
/** EC2 takes 50 changes at once. */
const TABLES = [3, 10, 25, 50];
const RUNS = 7;

/** Measures `aws-vip` with more and more route tables, and `aws-eip`. */
export async function addresses({ report }: Bench): Promise<void> {
  const add = (who: string, { switched, confirmed }: Trips) => {
    report.add({ what: "round trips until EC2 has it", who, unit: "", values: switched, limit: limit(1, "a call") });
    report.add({ what: "... until that is confirmed", who, unit: "", values: confirmed, limit: limit(2, "a read") });
  };
  const points: [number, number][] = [];
  for (const count of TABLES) {
    const topology = vipTopology();
    const { routeTables } = topology.region;
    const model = routeTables.at(-1)!;
    for (let at = TABLES[0]!; at < count; at++) {
      routeTables.push({ ...structuredClone(model), id: `rtb-${(0x10000000 + at).toString(16)}`, associations: [] });
    }
    const targets = ({ routeTables }: Region) =>
      routeTables.flatMap(({ routes }) => routes.filter(({ destination }) => destination === `${VIP}/32`));
    const trips = await measure(topology, awsVip, { ip: VIP, vpc: model.vpcId }, targets);
    add(`aws-vip, ${count} tables`, trips);
    points.push([count, median(trips.switched)]);
  }
  const associations = ({ addresses }: Region) => addresses.flatMap(({ association }) => association ?? []);
  add("aws-eip", await measure(eipTopology(), awsEip, { allocation: "eipalloc-1234abcd" }, associations));
  const panel = { title: "round trips until EC2 has all routes", along: "tables", curves: [{ name: "", points }] };
  await report.draw("tables", curves(`aws-vip, with ${EC2_LATENCY_MS} ms for a call`, [panel]));
}

/** The times of each run, in round trips. */
interface Trips {
  switched: number[];
  confirmed: number[];
}

function limit(value: number, why: string) {
  return { value, why };
}

/** `targets` returns everything that has to point to the interface of the new active server. */
async function measure<Options>(
  topology: Topology,
  plugin: ResourcePlugin<Options>,
  options: Record<string, unknown>,
  targets: (region: Region) => { eniId?: string }[],
): Promise<Trips> {
  await using bench = await createSandboxBench(topology);
  const { region, faults } = bench.sandbox;
  const context = bench.context({ ...options, eni: bench.eni }) as never;
  faults.add({ kind: "latency", ms: EC2_LATENCY_MS });
  await plugin.prepare!(context);
  const trips: Trips = { switched: [], confirmed: [] };
  for (let epoch = 1; epoch <= RUNS; epoch++) {
    for (const target of targets(region)) target.eniId = bench.peerEni;
    const startMs = performance.now();
    const since = () => (performance.now() - startMs) / EC2_LATENCY_MS;
    await Promise.all([
      // The sandbox executes a call on arrival, and delays only the response.
      happensWithin(60_000, () => targets(region).every(({ eniId }) => eniId === bench.eni), 2)
        .then(() => trips.switched.push(1 + since())),
      plugin.activate(activateContext(context, "failover", epoch)).then(() => trips.confirmed.push(since())),
    ]);
  }
  return trips;
}
