/**
 * Compares Baton with keepalived and Pacemaker, in alternating runs with the same faults, detection time and client.
 *
 * @module
 */
import { join } from "node:path";
import { timingFor } from "../../core/cluster/timing.ts";
import { pythonEnv } from "../../tests/interop/independent/python_env.ts";
import type { Tools } from "../../tests/kit/tools.ts";
import type { Bench } from "../part.ts";
import { bars } from "../report/charts.ts";
import type { Figure } from "../report/figure.ts";
import { batonOnEc2, batonOnSegment, BEFORE } from "./baton.ts";
import type { Contender } from "./contender.ts";
import { Keepalived } from "./keepalived.ts";
import { Pacemaker } from "./pacemaker.ts";
import { type Fault, FAULTS, Trials } from "./trials.ts";

/** The tools of this part, with their packages in Debian. */
export const PEER_TOOLS: Tools = {
  ip: "iproute2",
  nft: "nftables",
  curl: "curl",
  tcpdump: "tcpdump",
  keepalived: "keepalived",
  corosync: "corosync",
  pacemakerd: "pacemaker",
  crm_mon: "pacemaker-cli-utils",
};

const IDLE_MS = 60_000;

/** Compares all four at a detection time of 3 s. */
export async function peers(bench: Bench): Promise<void> {
  const { testbed, executable, before, report, runs } = bench;
  const detectionMs = 3_000;
  const awsCli = join((await pythonEnv()).directory, "bin", "aws");
  await using stack = new AsyncDisposableStack();
  const all = await begin(stack, bench, [
    batonOnSegment(testbed, executable, detectionMs),
    new Keepalived(testbed, detectionMs),
    batonOnEc2(testbed, executable, detectionMs),
    new Pacemaker(testbed, detectionMs, awsCli),
    ...before === undefined ? [] : [batonOnEc2(testbed, before, detectionMs, true)],
  ]);
  const idle = await Promise.all(all.map((trials) => trials.idle(IDLE_MS)));
  const outages: Figure[] = [];
  for (const fault of FAULTS) {
    // Pacemaker takes ten times as long for a run, and is not close enough for more runs to matter.
    const runsOf = ({ contender }: Trials) =>
      Math.ceil(runs / (contender instanceof Pacemaker ? 10 : fault === "power loss" ? 1 : 3));
    outages.push(...await byTurns(all, fault, detectionMs, runsOf));
  }
  outages.forEach(report.add);
  for (
    const [of, what, unit] of [["cpuPercent", "idle: one core", "%"], ["residentMb", "idle: memory", "MB"]] as const
  ) {
    all.forEach(({ contender }, index) => report.add({ what, who: contender.name, unit, values: [idle[index]![of]] }));
  }
  await report.draw(
    "outages",
    bars("The time without an answer to the client", outages.filter(({ who }) => who !== BEFORE)),
  );
}

/** Compares Baton with keepalived at detection times of a second and less. */
export async function subsecond(bench: Bench): Promise<void> {
  const { testbed, executable, report, runs } = bench;
  for (const detectionMs of [1_000, 500]) {
    await using stack = new AsyncDisposableStack();
    const contenders = [batonOnSegment(testbed, executable, detectionMs), new Keepalived(testbed, detectionMs)];
    const all = await begin(stack, bench, contenders);
    (await byTurns(all, "power loss", detectionMs, () => runs)).forEach(report.add);
  }
}

async function begin(stack: AsyncDisposableStack, { testbed }: Bench, contenders: Contender[]) {
  const all: Trials[] = [];
  for (const contender of contenders) all.push(stack.use(await Trials.begin(testbed, contender)));
  return all;
}

async function byTurns(all: Trials[], fault: Fault, detectionMs: number, runsOf: (trials: Trials) => number) {
  const figures = all.map(({ contender }): Figure => {
    const limit = limitOf(contender, fault, detectionMs);
    const what = fault === "power loss" ? `${fault}, detection ${detectionMs / 1_000} s` : fault;
    return { what, who: contender.name, unit: "ms", values: [], ...limit && { limit } };
  });
  for (let run = 0; run < Math.max(...all.map(runsOf)); run++) {
    for (const [index, trials] of all.entries()) {
      // Evenly spread, because with random moments the median of a few runs is mostly chance.
      if (run < runsOf(trials)) figures[index]!.values.push(await trials.inject(fault, (run + 0.5) / runsOf(trials)));
    }
  }
  return figures;
}

/**
 * Returns the lowest median that the protocol allows. A fault falls between two heartbeats. An EC2 call adds nothing,
 * because the sandbox executes it on arrival and only delays the response.
 */
function limitOf(contender: Contender, fault: Fault, detectionMs: number): Figure["limit"] {
  if (fault !== "power loss") return undefined;
  const value = contender instanceof Keepalived
    ? detectionMs / 3 * (3 + 156 / 256 - 1 / 2)
    : detectionMs - (contender instanceof Pacemaker ? 0 : timingFor(detectionMs).intervalMs / 2);
  return { value, why: "silence" };
}
