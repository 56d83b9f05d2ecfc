/**
 * The scenario command `escalation script=1 reactivations=2 failovers=1`. It runs a separate cluster in which every
 * check of the scenario's monitor fails, until no recovery step is left. It prints one line for each check: where it
 * failed and which step was taken.
 */
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { type Line, textOf } from "../../../core/simulation/trace.ts";
import type { World } from "../../../core/simulation/world.ts";
import { reallyOn } from "./status.ts";
import { numberOf, onlyOptions, type ParsedCommand } from "./words.ts";

/** More checks than any of these takes. */
const MAX_CHECKS = 30;
/** The interval between checks; long enough for a move or a graceful shutdown. */
const CHECK_MS = 2_000;
/** The kinds of reasons that are printed for a check. */
const PRINTED_KINDS = ["recovery", "recovery-script", "recovery-skipped", "final-action", "final-action-suppressed"];

/** Plays one combination of counts. */
export function escalation(spec: ClusterSpec, words: ParsedCommand, open: (spec: ClusterSpec) => World): string[] {
  onlyOptions(words, ["script", "reactivations", "failovers"]);
  const [monitor] = spec.monitors;
  if (!monitor) throw new Error("escalation: a line `monitor ...` comes before it");
  const { options } = words;
  const recovery = {
    ...monitor.recovery,
    maxScripts: numberOf(options, "script", 0),
    maxReactivations: numberOf(options, "reactivations", 0),
    maxFailovers: numberOf(options, "failovers", 0),
  };
  const world = open({ ...spec, monitors: [{ ...monitor, recovery }] });
  world.startAll();
  world.run(5_000);
  const lines: string[] = [];
  for (let check = 1; check <= MAX_CHECKS; check++) {
    const watches = world.machines.filter((machine) => machine.monitors.has(monitor.name));
    // The server that runs the recovery target; for `local-server` always the first.
    const at = recovery.target.kind === "local-server"
      ? watches.find(({ name }) => name === spec.servers[0])
      : watches.find((machine) => spec.groups.some(({ name }) => machine.active(name)));
    if (!at) {
      lines.push(`${label(check)} nobody watches any more`);
      break;
    }
    const printed = world.trace.length;
    at.deliver({ type: "verdict", monitor: monitor.name, verdict: { status: "error", code: 6, message: "refused" } });
    world.run(CHECK_MS);
    const steps = world.trace.slice(printed).filter(isStep);
    for (const step of steps) lines.push(`${label(check)} ${step.server} ${textOf(step)}`);
    if (steps.length === 0) {
      lines.push(`${label(check)} ${at.name} nothing more`);
      break;
    }
  }
  const off = world.machines.filter(({ running }) => !running);
  const down = off.map(({ name, powered }) => `, ${name} ${powered ? "without agent" : "off"}`).join("");
  return [...lines, `   ${spec.groups.map(({ name }) => `${name} ${reallyOn(world, name)}`).join(", ")}${down}`];
}

function label(check: number): string {
  return String(check).padStart(2);
}

function isStep({ reason }: Line): boolean {
  return PRINTED_KINDS.includes(reason.code) || (reason.kind === "world" && /goes down|agent ends/.test(reason.text));
}
