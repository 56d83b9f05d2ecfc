/**
 * How route table reads affect a failover: a failed read does not abort it, and what was read decides what is written.
 */
import type { AwsVipOptions } from "../../../plugins/lib/aws_options.ts";
import assert from "node:assert/strict";
import { activateContext } from "../../../core/plugin/context.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import awsVip from "../../../plugins/aws-vip/resource.ts";
import { cachedTables, readVipTables } from "../../../plugins/aws-vip/tables.ts";
import { createBench, ENI, type TestBench, VIP, VPC } from "../conformance/bench.ts";

const OPTIONS: AwsVipOptions = { ip: VIP, vpc: VPC, eni: ENI };
const { signal } = new AbortController();

const activate = (bench: TestBench, options = OPTIONS) =>
  awsVip.activate(activateContext(bench.context(options), "failover", 7));

/** Throttles these route table reads, counted from 1. */
function throttleReads({ ec2 }: TestBench, ...throttled: number[]): { count: number } {
  const routeTables = ec2.routeTables.bind(ec2);
  const reads = { count: 0 };
  ec2.routeTables = (query, options) =>
    throttled.includes(++reads.count)
      ? Promise.reject(new Fault(FAULT_CODES.requestFailed, "throttled", { uncertain: true }))
      : routeTables(query, options);
  return reads;
}

for (const prepared of [false, true]) {
  Deno.test(`a throttled read-back aborts no failover${prepared ? ", even of routes that were written early" : ""}`, async () => {
    await using bench = await createBench();
    if (prepared) await awsVip.prepare!(bench.context(OPTIONS));
    // Unless the tables are known, the first read finds them. The later ones verify the writes.
    const first = prepared ? 1 : 2, reads = throttleReads(bench, first, first + 1);
    await activate(bench);
    assert.equal(reads.count, first + 2);
    assert.deepEqual(bench.ec2.tables.slice(0, 2).map(({ routes }) => routes[0]?.eniId), [ENI, ENI]);
    // Only the read failed, so the activation is not restarted.
    assert.deepEqual(bench.warnings, []);
  });
}

Deno.test("a listed table without the route is not remembered, and nothing is written into it", async () => {
  await using bench = await createBench();
  const route = { ...OPTIONS, tables: ["rtb-1", "rtb-other", "rtb-none"] };
  const memory = new Map();
  const asking = { memory, signal };
  const read = await readVipTables(bench.ec2, route, asking);
  assert.deepEqual(read.map(({ id }) => id), ["rtb-1", "rtb-other", "rtb-none"]);
  assert.deepEqual(cachedTables(route, asking).map(({ id }) => id), ["rtb-1"]);
  const written: string[] = [];
  const replaceRoute = bench.ec2.replaceRoute.bind(bench.ec2);
  bench.ec2.replaceRoute = (change, options) => {
    written.push(change.tableId);
    return replaceRoute(change, options);
  };
  await activate(bench, route);
  assert.deepEqual(written, ["rtb-1"]);
});
