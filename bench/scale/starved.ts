/**
 * Measures two servers that have a tenth of a core each, like small instances without CPU credits.
 *
 * @module
 */
import { join } from "node:path";
import { happensWithin, sleep } from "../../tests/kit/wait.ts";
import { limited } from "../measure/cpu_limit.ts";
import { journalIn, type Line, onlineSince } from "../measure/local_agent.ts";
import type { Bench } from "../part.ts";
import { Agents } from "../peers/baton.ts";
import { SERVERS } from "../peers/testbed.ts";

const SHARE = 0.1;
const GROUPS = Array.from({ length: 10 }, (_, index) => `group${index}`);
/** The time limit for each stage, and the delay between two stages, in milliseconds. */
const WAIT_MS = 180_000;
const REST_MS = 10_000;

/** Starts ten groups, moves them all, and cuts the power of their server. */
export async function starved(bench: Bench): Promise<void> {
  await measure(bench, bench.executable, "now");
  if (bench.before !== undefined) await measure(bench, bench.before, "before");
}

async function measure({ testbed, report }: Bench, executable: string, who: string): Promise<void> {
  const servers = SERVERS.batonOnEc2.slice(0, 2), [one, two] = servers;
  const bucket = `votes-${who}`;
  testbed.sandbox.buckets.set(bucket, new Map());
  const groups = GROUPS.map((name, index) =>
    `  ${name}:
    resources:
      app${index}: { type: script, start: ["true"], stop: ["true"] }
      vip${index}: { type: floating-ip, ip: 10.0.52.${index + 1} }\n`
  );
  const file = `quorum: { witness: { type: s3, bucket: ${bucket} } }\ngroups:\n${groups.join("")}`;
  await using stack = new AsyncDisposableStack();
  const programs = [await limited(stack, executable, SHARE), await limited(stack, executable, SHARE)];
  stack.defer(async () => {
    for (const server of servers) await testbed.network.powerOff(server);
  });
  const journal = (server: string): Line[] => journalIn(join(testbed.directoryOf(server), "state"));
  const stage = async (what: string, on: readonly string[], begin: () => Promise<unknown>) => {
    const startedMs = Date.now();
    await begin();
    const online = () => on.flatMap((server) => onlineSince(journal(server)));
    if (!await happensWithin(WAIT_MS, () => online().length === GROUPS.length, 500)) {
      throw new Error(`${who}: ${what}: only ${online().length} groups are online\n${await testbed.log(on[0]!)}`);
    }
    report.add({ what, who, unit: "ms", values: [Math.max(startedMs, ...online()) - startedMs] });
    await sleep(REST_MS);
  };
  const operator = new Agents(testbed, executable, servers, file);
  await stage("start", servers, async () => {
    for (const server of servers) await testbed.wipe(server);
    for (const [at, server] of servers.entries()) await new Agents(testbed, programs[at]!, servers, file).start(server);
  });
  // A server that was slow at the start has left groups to the other one.
  const [from, to] = onlineSince(journal(one!)).length > 0 ? [one!, two!] : [two!, one!];
  await stage("move", [to], async () => {
    for (const group of GROUPS) await operator.runCommand(from, "move", group, to);
  });
  await stage("failover", [from], () => testbed.network.powerOff(to));
  const lines = servers.flatMap(journal);
  const count = (is: (line: Line) => boolean) => [lines.filter(is).length];
  report.add({ what: "leases lost", who, unit: "", values: count(({ kind }) => kind === "lease-lost") });
  report.add({ what: "power actions", who, unit: "", values: count(({ code }) => code === "power-withheld") });
}
