/**
 * The details that `baton status -o wide` shows below the tables: resources, votes, fence, preflight, drop-ins and the
 * latest lines of the journal.
 *
 * @module
 */
import type { Readiness } from "../../agent/reports.ts";
import { measured } from "../../base/durations.ts";
import { bareClock, localClock } from "../../base/local_time.ts";
import type { TieBreakerState } from "../../agent/votes/tie_breakers.ts";
import type { FenceState } from "../../agent/power/fence_runner.ts";
import type { WitnessState } from "../../agent/votes/witness_runner.ts";
import { formatWithCode } from "../../cluster/numbers.ts";
import { whereIs } from "../../explain/where.ts";
import type { DescribedGroup, DescribedView } from "../../messages/view.ts";
import type { Status } from "../agent_client.ts";
import { renderDropIns } from "../drop_in_text.ts";
import { folded, type Style } from "../../base/style.ts";

/** The maximum number of journal entries shown. */
const MAX_JOURNAL_LINES = 8;
/** The maximum number of power actions shown that `--no-power` has suppressed. */
const MAX_WITHHELD = 5;

/** The maximum number of output lines of a start program shown below its resource. */
const MAX_START_LINES = 3;
/** Returns the lines. `nowMs` is the wall clock time at which the status was received. */
export function renderDetails(status: Status, style: Style, nowMs = Date.now()): string[] {
  const { view } = status;
  return [
    ...withheld(status, style),
    ...votes(status, style),
    ...keys(status, style),
    ...file(status, style),
    ...fence(status, style),
    ...view.groups.flatMap((group) => renderGroup(group, status.starts ?? {}, style, nowMs)),
    ...preflight(status, style),
    ...dropIns(status, style),
    "",
    "Recent events:",
    ...status.reasons.slice(-MAX_JOURNAL_LINES).map(({ time, level, text }) => {
      const line = `  ${bareClock(time)} ${text}`;
      return level === "error" ? style.bad(line) : level === "warning" ? style.warn(line) : line;
    }),
  ];
}

/** Lists the actions that `--no-power` has withheld. */
function withheld({ noPower }: Status, style: Style): string[] {
  if (!noPower) return [];
  const latest = noPower.withheld.slice(-MAX_WITHHELD).map(({ time, text }) => style.bad(`  ${clock(time)} ${text}`));
  return [
    `${style.bad("Power actions: DISABLED (--no-power)")}: shutdowns, reboots and fencing are only logged; a group ` +
    "that fails to stop here keeps running, so it may be active on two servers (docs/safety.md)",
    ...latest,
    ...(latest.length === 0 ? ["  so far, Baton has not had to skip a shutdown, a reboot or fencing"] : []),
    "",
  ];
}

function votes({ view: { votes, tieBreaker, disk }, tieBreakers, witness }: Status, style: Style): string[] {
  const text = `${votes.visible.length} of ${votes.total} reachable; quorum requires ${votes.majority}`;
  const lines = [`Votes: ${votes.quorum ? style.good(text) : style.bad(text)}`];
  if (tieBreaker) {
    const state = tieBreaker.reached ? style.good("reachable") : style.warn("unreachable");
    lines.push(
      `Tie-breaker: ${state} (${tieBreaker.message}); by design, a tie-breaker alone can't rule out split brain`,
    );
    // With a single tie-breaker, its message is the same as the combined one above.
    if (tieBreakers.length > 1) lines.push(...tieBreakers.map((tieBreaker) => renderTieBreaker(tieBreaker, style)));
  }
  if (witness) lines.push(renderWitness(witness, style));
  return [...lines, ...renderDisk(disk, style)];
}

/** Shows how long this server's disk takes to store a vote. */
function renderDisk({ lastMs, slow }: DescribedView["disk"], style: Style): string[] {
  if (slow !== null) {
    return [
      `Disk: ${style.warn(`this server ${slow.text}`)}. Starting a group requires a write to Baton's ` +
      "state directory, so Baton prefers servers with faster disks",
    ];
  }
  return lastMs === null
    ? []
    : [`Disk: ${style.good("ok")}, ${measured(lastMs)} for the latest write of the agent's state`];
}

function renderWitness({ name, type, reached, message, latencyMs }: WitnessState, style: Style): string {
  const state = reached ? style.good("reachable") : style.warn(reached === null ? "not contacted yet" : "unreachable");
  const outcome = reached ? `responded in ${measured(latencyMs ?? 0)}` : message;
  const detail = reached === null ? `name "${name}", type ${type}` : `name "${name}", type ${type}: ${outcome}`;
  return `Witness: ${state} (${detail}); only one side of a partition can get its vote`;
}

function renderTieBreaker({ name, reached, message }: TieBreakerState, style: Style): string {
  const state = reached ? "reachable" : "unreachable";
  return `  ${(reached ? style.good : style.warn)(state.padEnd(11))} ${name.padEnd(16)} ${message}`;
}

/** During a key rotation, shows the servers that do not have the new key yet. */
function keys({ keys, server }: Status, style: Style): string[] {
  if (!keys || (keys.accepted === 1 && keys.waiting.length === 0)) return [];
  const who = keys.waiting.length === 0
    ? style.good("all online servers have the new key: run baton key --retire")
    : style.warn(`the new key is missing on ${keys.waiting.join(", ")}: copy the key file there`);
  return [
    "",
    `Cluster keys: ${server} currently accepts ${keys.accepted} key${keys.accepted === 1 ? "" : "s"}; ${who}`,
  ];
}

/** Shows whether all servers have and run the same configuration. Empty if they do and none was ever applied. */
function file({ file, server }: Status, style: Style): string[] {
  if (!file) return [];
  const differ = file.others.filter(({ digest, running }) => digest !== file.digest || running !== file.digest);
  const here = file.running !== file.digest;
  if (file.generation === 0 && file.waits === null && differ.length === 0 && !here) return [];
  const state = differ.length === 0 && !here
    ? style.good("the same on all online servers")
    : style.warn("not the same on all servers");
  return [
    "",
    `Configuration ${file.digest.slice(0, 12)}, generation ${file.generation}: ${state}`,
    ...(here
      ? [style.warn(`  ${server} still runs the previous configuration${file.waits ? `: ${file.waits.text}` : ""}`)]
      : []),
    ...(file.waits !== null && !here ? [style.warn(`  ${server}: ${file.waits.text}`)] : []),
    ...differ.map((other) => {
      const has = other.digest === file.digest
        ? "has received the new configuration, but has not switched to it yet"
        : "has a different configuration";
      const which = other.digest === file.digest
        ? ""
        : ` (${other.digest.slice(0, 12)}, generation ${other.generation})`;
      return style.warn(`  ${other.server} ${has}${which}`);
    }),
  ];
}

/** Shows which servers are ready to take which groups, from the latest preflights. */
function preflight({ preflight }: Status, style: Style): string[] {
  const lines = renderReadiness(preflight?.readiness ?? [], style);
  return lines.length === 0 ? [] : ["", "Preflight (run baton check --all for details):", ...lines];
}

function dropIns({ dropIns }: Status, style: Style): string[] {
  const lines = renderDropIns(dropIns ?? [], style);
  return lines.length === 0 ? [] : ["", "Drop-in plugins:", ...lines];
}

/** Shows whether the other servers could be fenced, and the result for those that had to be. */
function fence({ fence, view }: Status, style: Style): string[] {
  if (!fence) return [];
  const lines = ["", `Fencing with ${style.bold(fence.type)}: ${describeFenceWait(fence, view)}`];
  for (const { target, ready, code, message, stopping, checkedAt } of fence.targets) {
    const fenced = view.fence?.targets.find(({ server }) => server === target);
    const [state, show] = stopping
      ? ["stopping", style.warn] as const
      : fenced?.stopped
      ? ["off", style.good] as const
      : [ready ?? "unknown", colour(ready ?? "unknown", style)] as const;
    const detail = fenced && fenced.message !== ""
      ? fenced.message
      : code === null
      ? message
      : formatWithCode(code, message);
    const checkedText = checkedAt === null ? "" : style.dim(` (${clock(checkedAt)})`);
    lines.push(`  ${show(state.padEnd(8))} ${target.padEnd(16)} ${detail}${checkedText}`);
  }
  return lines;
}

function describeFenceWait({ wait }: FenceState, { fence }: DescribedView): string {
  if (wait === "always" || fence?.required) {
    return "a failover waits until fencing has confirmed that the unreachable server is off";
  }
  return "a failover does not wait for fencing to power off the unreachable server";
}

function renderGroup(
  group: DescribedGroup,
  starts: NonNullable<Status["starts"]>,
  style: Style,
  nowMs: number,
): string[] {
  const where = (group.carrier === null ? style.warn : style.good)(whereIs(group, nowMs));
  const lines = ["", `Group ${style.bold(group.name)}: ${where}, epoch ${group.epoch}`];
  if (group.leaseLeftMs !== null) lines.push(`  this server's lease expires in ${measured(group.leaseLeftMs)}`);
  lines.push(`  ${group.status} on this server since ${localClock(nowMs - group.forMs)}: ${group.why.text}`);
  if (group.waiting !== null) lines.push(`  waiting: ${group.waiting.text}`);
  for (const resource of group.resources) {
    const { name, status, failure } = resource;
    const failed = failure && status !== "online" ? ` ${formatWithCode(failure.code, failure.message)}` : "";
    lines.push(`  ${colour(status, style)(status.padEnd(15))} ${name}${failed}`);
    lines.push(...renderStart(starts[name]).map(style.dim));
  }
  for (const { name, ready, why, status } of group.servers) {
    const readyText = ready ? style.good("ready") : style.warn(why?.text ?? "not ready");
    lines.push(`  ${name.padEnd(15)} ${status}; ${readyText}`);
  }
  return lines;
}

/** Shows the last output of a resource's start program. */
function renderStart(start: NonNullable<Status["starts"]>[string] | undefined): string[] {
  if (start === undefined || start.lines.length === 0) return [];
  const { program, status, at, lines } = start;
  const how = status === 0 ? "" : `, exit status ${status}`;
  return [
    `${" ".repeat(18)}last output of ${program} (${clock(at)}${how}):`,
    ...lines.slice(-MAX_START_LINES).map((line) => `${" ".repeat(20)}${line}`),
  ];
}

/** Returns the time of day; the first line of the status names the zone. */
function clock(time: string): string {
  return bareClock(time).slice(0, 8);
}

function colour(status: string, style: Style): (text: string) => string {
  if (status === "online" || status === "normal") return style.good;
  if (status === "error" || status.endsWith("failure")) return style.bad;
  if (status === "offline") return style.dim;
  return style.warn;
}

/** Returns a line for each server and group, saying whether the server is ready to take over the group. */
export function renderReadiness(readiness: readonly Readiness[], style: Style): string[] {
  return readiness.map(({ ready, message }) => {
    const show = ready === null ? style.warn : ready ? style.good : style.bad;
    return folded(`  ${show((ready === null ? "unknown" : ready ? "ready" : "fails").padEnd(8))} ${message}`, 11);
  });
}
