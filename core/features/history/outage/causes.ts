/**
 * Links the history records of one server to their causes. The engine's reasons (the data of journal entries) name
 * their causes, such as an unreachable server, a failed monitor or an operator's request. This module finds the record
 * about each.
 *
 * @module
 */
import type { Reason } from "../../../cluster/reasons.ts";

/** The subject of a record that may lead to others: `peer server1`, `monitor app`, `claim failover1`. */
type Subject = `${"peer" | "monitor" | "operator" | "drain" | "claim"} ${string}`;

/** The latest record about each subject. */
export class Causes {
  readonly #latest = new Map<Subject, number>();

  /** Returns the number of the latest record that `reason` names as its cause; undefined if there is none. */
  of(reason: Reason): number | undefined {
    const numbers = [...namedIn(reason, reason.group)].flatMap((subject) => this.#latest.get(subject) ?? []);
    return numbers.length === 0 ? undefined : Math.max(...numbers);
  }

  /** Remembers the record with this number if it may cause others, and forgets causes that have ended. */
  addReason(reason: Reason, number: number): void {
    const subject = subjectOf(reason);
    if (subject !== undefined) this.#latest.set(subject, number);
    const endedSubject = endedBy(reason);
    if (endedSubject !== undefined) this.#latest.delete(endedSubject);
  }
}

/** Returns the subject that can no longer cause anything after this entry. */
function endedBy(reason: Reason): Subject | undefined {
  switch (reason.kind) {
    case "peer-heard":
      return `peer ${reason.peer}`;
    case "monitor-normal":
      return `monitor ${reason.monitor}`;
    default:
      return undefined;
  }
}

function subjectOf(reason: Reason): Subject | undefined {
  switch (reason.kind) {
    case "peer-silent":
    case "peer-left":
    case "peer-died":
    case "fence-confirmed":
    case "fence-confirmed-by":
    case "terminated":
      return `peer ${reason.peer}`;
    case "monitor-failed":
    case "monitor-error":
    case "recovery":
    case "recovery-moves":
    case "monitor-forced":
      return `monitor ${reason.monitor}`;
    case "drill":
    case "operator-starts":
    case "operator-stops":
    case "operator-restarts":
    case "operator-moves":
    case "drain-moves":
    case "failback":
      return `operator ${reason.group}`;
    case "operator-drains":
      return `drain ${reason.drained}`;
    case "claim":
      return `claim ${reason.group}`;
    default:
      return undefined;
  }
}

/** Returns the subjects that a reason, or a part of it, names as its cause. */
function* namedIn(part: unknown, group: string | undefined): Generator<Subject> {
  if (typeof part !== "object" || part === null) return;
  const { kind, server, drained, is, monitor, by } = part as Record<string, unknown>;
  if (typeof server === "string" && is !== undefined) yield `peer ${server}`;
  if (typeof drained === "string") yield `drain ${drained}`;
  if (typeof monitor === "string") yield `monitor ${monitor}`;
  if (by !== undefined && group !== undefined) yield `operator ${group}`;
  if (kind === "won" && group !== undefined) yield `claim ${group}`;
  for (const value of Object.values(part)) yield* namedIn(value, group);
}
