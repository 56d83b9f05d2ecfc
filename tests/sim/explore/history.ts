/**
 * Replays, shortens, formats and parses the explorer's histories. The text format: the cluster, then each move after
 * its time in seconds.
 *
 *     cluster two-and-tie-breaker
 *     12 network cut=server1>server2 reach=server1,server2
 *     14 kill server=server1
 *     20 end
 */
import { CLUSTER_NAMES, type ClusterName } from "./clusters.ts";
import { movesOf } from "./moves.ts";
import { firstWorld, PASS, type Path } from "./search.ts";
import type { SmallWorld } from "./small_world.ts";

/** The result of a history. */
export interface Played {
  world: SmallWorld;
  /** Undefined: all invariants held. */
  violation?: string;
}

/** Replays a path. `withTrace`: also record all messages. */
export function play(small: ClusterName, way: Path, withTrace = false): Played {
  const moves = movesOf(small);
  const world = firstWorld(small);
  if (withTrace) world.trace = [];
  try {
    for (const step of way) {
      const move = moves[step];
      if (!move) world.pass();
      else if (move.possible(world)) {
        world.trace?.push(`${world.nowMs / 1_000} -- ${move.text}`);
        move.act(world);
      }
    }
  } catch (thrown) {
    if (!(thrown instanceof Error)) throw thrown;
    return { world, violation: thrown.message };
  }
  return { world };
}

/** Removes whatever is not needed for the violation: first moves, then time. */
export function shorten(small: ClusterName, way: Path): Path {
  const breaks = (candidate: Path) => play(small, candidate).violation !== undefined;
  let short = way;
  for (let again = true; again;) {
    again = false;
    for (const size of [16, 8, 4, 2, 1]) {
      for (let at = short.length - size; at >= 0; at--) {
        const without = [...short.slice(0, at), ...short.slice(at + size)];
        if (!breaks(without)) continue;
        short = without;
        again = true;
      }
    }
  }
  return short;
}

/** Formats a path as text. */
export function formatPath(small: ClusterName, way: Path): string {
  const moves = movesOf(small);
  const lines = [`cluster ${small}`];
  let now = 0;
  for (const step of way) {
    if (step === PASS) now += 1;
    else lines.push(`${now} ${moves[step]!.text}`);
  }
  return [...lines, `${now} end`].join("\n") + "\n";
}

/** Parses a path. Ignores empty lines and lines that begin with `#`. */
export function parsePath(text: string): { small: ClusterName; way: Path } {
  const lines = text.split("\n").map((line) => line.trim()).filter((line) => line !== "" && !line.startsWith("#"));
  const small = CLUSTER_NAMES.find((one) => lines[0] === `cluster ${one}`);
  if (small === undefined) throw new Error(`the first line is "cluster ...", with one of ${CLUSTER_NAMES.join(", ")}`);
  const moves = movesOf(small);
  const way: number[] = [];
  let now = 0;
  for (const line of lines.slice(1)) {
    const [time = "", ...words] = line.split(" ");
    const move = moves.findIndex(({ text }) => text === words.join(" "));
    if (!(Number(time) >= now) || (move === -1 && words.join(" ") !== "end")) {
      throw new Error(`not understood: ${line}`);
    }
    for (; now < Number(time); now++) way.push(PASS);
    if (move !== -1) way.push(move);
  }
  return { small, way };
}
