/**
 * Shows a mirror: its state, and the progress of a copy.
 *
 * @module
 */
import { areApart } from "../../../plugins/mirror-disk/bring_up.ts";
import { readState } from "../../../plugins/mirror-disk/commands.ts";
import { judge } from "../../../plugins/mirror-disk/judgement.ts";
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { follow } from "../../../plugins/mirror-disk/progress.ts";
import { isCopying } from "../../../plugins/mirror-disk/state.ts";
import type { PluginContext } from "../../plugin/contract.ts";
import type { Options } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { folded } from "../../cli/wrapped.ts";
import { type Side, sideText } from "./sides.ts";

type Context = PluginContext<MirrorDiskOptions>;

/** The shortest time between two lines of progress, in milliseconds. */
const LINE_MS = 5_000;

/** Says how a copy or a verification goes on, until it has ended. Returns the state after that, in one clause. */
export async function showProgress(context: Context, say: (line: string) => void): Promise<string> {
  let saidMs = -Infinity;
  await follow(context, (state) => {
    if (performance.now() - saidMs < LINE_MS) return;
    saidMs = performance.now();
    const { samePercent, remainingKiB } = judge(state);
    say(
      isCopying(state)
        ? `Copying: ${samePercent} % are the same, ${remainingKiB} KiB are missing.`
        : `Comparing: ${remainingKiB} KiB differ so far.`,
    );
  });
  const state = await readState(context);
  return judge(state, await areApart(context, state)).message;
}

/** Prints the state. `askSides` is called only if the copies are not connected. */
export async function showStatus(context: Context, options: Options, askSides: () => Promise<Side[]>): Promise<void> {
  const state = await readState(context);
  const judgement = judge(state, await areApart(context, state));
  const { status, own, other, message, remainingKiB, samePercent } = judgement;
  const { name, server, mirror } = context;
  const peer = mirror!.servers.find((each) => each.name !== server)!.name;
  const sides = state === undefined || state.peer.connection === "Connected" ? [] : await askSides();
  printResult(options, { mirror: name, server, peer, ...judgement, sides, drbd: state ?? null }, () =>
    [
      `Mirror ${name}: ${status}`,
      folded(`  ${message}`),
      `  ${server.padEnd(16)} ${own}${state?.role === "Primary" ? ", in use" : ""}`,
      `  ${peer.padEnd(16)} ${other}${state?.peer.role === "Primary" ? ", in use" : ""}`,
      ...(remainingKiB > 0 ? [`  ${remainingKiB} KiB differ, ${samePercent} % are the same`] : []),
      ...sides.map((side) => folded(`  ${sideText(side)}`)),
    ].join("\n"));
}
