/**
 * The operations that the web console offers for a group, a server or a monitor in its current state.
 *
 * @module
 */
import type { Button } from "../../operations/operation.ts";
import { OPERATIONS } from "../../operations/table.ts";
import type { GroupSummary, MonitorSummary, Summary } from "../../status/summary.ts";

/** The thing to act on. */
export interface Subject {
  /** A mirror disk is identified by the name of its monitor. */
  kind: "group" | "server" | "monitor" | "mirror";
  name: string;
}

/** An operation of the API. */
export interface Action {
  label: string;
  /** A description of its consequences. */
  effect: string;
  operation: string;
  fields: Record<string, unknown>;
  /** True if it changes nothing, so that it needs no dry run. */
  harmless?: boolean;
  /** Returns whether a status summary shows the result. If absent, the action is done once the agent has responded. */
  isDone?(summary: Summary): boolean;
}

/** Returns the actions that make sense now. */
export function actionsFor({ kind, name }: Subject, summary: Summary): Action[] {
  const named = <One extends { name: string }>(all: One[]) => all.filter((one) => one.name === name);
  if (kind === "mirror") return named(summary.monitors).flatMap((monitor) => mirrorActions(monitor, summary));
  const subjectIn = (summary: Summary) => named<{ name: string }>(summary[`${kind}s`]) as never[];
  const listed = Object.entries(OPERATIONS).flatMap(([operation, { buttons }]) =>
    subjectIn(summary).flatMap((subject): Button<never>[] => buttons?.[kind]?.(subject) ?? [])
      .map(({ isDone, fields, ...rest }): Action => ({
        ...rest,
        operation,
        fields: { [kind]: name, ...fields },
        ...isDone && { isDone: (now: Summary) => subjectIn(now).some((subject) => isDone(subject, now)) },
      }))
  );
  return [...listed, ...kind === "group" ? named(summary.groups).flatMap(drill) : kind === "server" ? [PREFLIGHT] : []];
}

function drill({ name: group, state, frozen, targets, epoch }: GroupSummary): Action[] {
  return frozen || state !== "online" || targets.every(({ unfit }) => unfit) ? [] : [{
    label: "Drill",
    operation: "drill",
    effect: `${group} moves to a standby, and the history records this as a drill. ` +
      "The service is down during the move.",
    fields: { group },
    isDone: ({ groups }) => groups.some((now) => now.name === group && now.state === "online" && now.epoch > epoch),
  }];
}

const PREFLIGHT: Action = {
  label: "Preflight",
  operation: "preflight",
  effect: "Each server checks whether it could run its groups. Nothing is changed.",
  fields: { all: true },
  harmless: true,
};

/** Returns the actions that recover a mirror disk. The dry run describes what each will do. */
function mirrorActions({ group }: MonitorSummary, { server: me, groups, servers }: Summary): Action[] {
  const action = (label: string, effect: string, fields = {}) => ({
    label,
    effect,
    operation: "recover-mirror",
    fields: { group, ...fields },
  });
  return [
    action(`Recover the replica on ${me}`, ""),
    ...(groups.find(({ name }) => name === group)?.candidates ?? []).map((discard) =>
      action(
        `Discard the writes that only ${discard} has`,
        `Data that exists only on ${discard} will be lost. The other server keeps its data. If ${discard} is up, ` +
          `run this action twice: first in the console of ${discard}, then in the console of the other server. If ` +
          `${discard} is down, run the action only in the console of the other server.`,
        // If the server whose writes are discarded is online, it has taken the snapshot itself.
        {
          discard,
          snapshot: discard === me || !servers.some(({ name, status }) => name === discard && status === "online"),
        },
      )
    ),
  ];
}
