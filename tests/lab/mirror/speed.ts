/**
 * Compares writes to the mirror under Baton with writes to the same DRBD while no agent runs.
 *
 * @module
 */
import { sleep } from "../../kit/wait.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Scene } from "./faults.ts";

const ROUNDS = 3;
const RUNS = 5;
const SMALL_WRITES = 300;
const LARGE_MIB = 24;
/** An agent that has just started still checks its server, and compiles its code. In milliseconds. */
const SETTLE_MS = 20_000;

/** The seconds of each run. */
interface Times {
  small: number[];
  large: number[];
}

/** Measures both alternately, and returns the medians as text. */
export async function writeSpeed({ cluster, activeServer }: Scene): Promise<string> {
  const [baton, bare]: [Times, Times] = [{ small: [], large: [] }, { small: [], large: [] }];
  const agents = (verb: string) => Promise.all(cluster.servers.map((guest) => guest.run(`systemctl ${verb} baton`)));
  await activeServer.run(`dd if=/dev/zero of=/data/speed bs=1M count=${LARGE_MIB} conv=fsync`);
  for (let round = 0; round < ROUNDS; round++) {
    await sleep(SETTLE_MS);
    await measure(activeServer, baton);
    await cluster.baton(activeServer, "freeze orders");
    await agents("stop");
    await measure(activeServer, bare);
    await agents("start");
    await cluster.recover();
    await cluster.baton(activeServer, "thaw orders");
  }
  await activeServer.run("rm /data/speed");
  return `with Baton ${shown(baton)}; bare DRBD ${shown(bare)}`;
}

async function measure(guest: Guest, times: Times): Promise<void> {
  const seconds = async (size: string) => {
    const output = await guest.run(`dd if=/dev/zero of=/data/speed ${size} conv=notrunc oflag=direct,dsync 2>&1`);
    return Number(/copied, (\S+) s/.exec(output)![1]);
  };
  for (let run = 0; run < RUNS; run++) {
    times.small.push(await seconds(`bs=4k count=${SMALL_WRITES}`));
    times.large.push(await seconds(`bs=1M count=${LARGE_MIB}`));
  }
}

function shown({ small, large }: Times): string {
  const median = (all: number[]) => all.toSorted((a, b) => a - b)[all.length >> 1]!;
  const latencyMs = 1_000 * median(small) / SMALL_WRITES;
  return `${latencyMs.toFixed(2)} ms for 4 KiB, ${Math.round(LARGE_MIB / median(large))} MiB/s`;
}
