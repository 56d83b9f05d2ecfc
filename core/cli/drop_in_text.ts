/**
 * Formats the state of an agent's drop-ins (user-supplied plugins, run in separate processes) for `baton status -o
 * wide`.
 *
 * @module
 */
import { measured } from "../base/durations.ts";
import { localTime } from "../base/local_time.ts";
import type { DropInState } from "../drop_ins/drop_in.ts";
import type { Style } from "../base/style.ts";

/**
 * Returns a line for each drop-in, plus lines for the latest time its process was killed (`misdeed`) and for a new
 * version that can't be used (`outdated`).
 */
export function renderDropIns(dropIns: readonly DropInState[], style: Style): string[] {
  return dropIns.flatMap((dropIn) => {
    const { type, misdeed, outdated } = dropIn;
    const [state, show] = dropIn.pid === null
      ? ["off", style.warn] as const
      : outdated === null
      ? ["running", style.good] as const
      : ["outdated", style.warn] as const;
    return [
      `  ${show(state.padEnd(8))} ${type.padEnd(16)} ${
        [dropIn.kind, ...describeProcess(dropIn), ...calls(dropIn)].join(", ")
      }`,
      ...(outdated === null
        ? []
        : [style.warn(`    the new version of this drop-in plugin is not in use: ${outdated}`)]),
      ...(misdeed === null ? [] : [
        style.warn(
          `    its process was killed ${times(misdeed.count)}, most recently at ${
            localTime(misdeed.time)
          }: ${misdeed.reason}`,
        ),
      ]),
    ];
  });
}

/** Describes the process in which a drop-in runs. */
function describeProcess({ pid, alone, memoryMb }: DropInState): string[] {
  if (pid === null) return [];
  const memory = memoryMb === null ? "" : ` using ${memoryMb} MiB`;
  return [`${alone ? "process" : "shared process"} ${pid}${memory}`];
}

function calls({ calls, failures, latestMs, longestMs }: DropInState): string[] {
  if (calls === 0 || latestMs === null) return ["not called yet"];
  return [
    `${calls} call${calls === 1 ? "" : "s"}, ${failures} failed`,
    `the latest call took ${measured(latestMs)}, the longest ${measured(longestMs ?? latestMs)}`,
  ];
}

function times(count: number): string {
  return count === 1 ? "once" : `${count} times`;
}
