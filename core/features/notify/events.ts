/**
 * Detects in the journal the events that are notified once, unlike ongoing problems: the failovers and moves that
 * brought a group to this server, and a final recovery action that stops this agent or its machine.
 *
 * @module
 */
import type { JournalLine } from "../../agent/journal.ts";
import { authorOf } from "../../problems/location.ts";
import type { ObservedState } from "../../problems/observed_state.ts";
import { type Alert, EVENT_TTL_MS } from "./alert.ts";

/** A failover or move to this server that is in progress: it has acquired the group, which is not online yet. */
export interface Arrival {
  group: string;
  kind: "failover" | "move";
  epoch: number;
  /** The journal entry of the acquisition, and its time in ISO 8601. */
  text: string;
  time: string;
}

type Groups = Pick<ObservedState["view"], "groups">;

/** The parts of the agent that the classification of events uses. */
export interface EventsParts {
  view(): Groups;
  /** Returns whether another server is shutting down, or has shut down, because an operator stopped its agent. */
  askedToLeave(server: string): boolean;
}

type Won = JournalLine & { kind: "won" };

/** Reads the entries of one journal in order, and turns them into events. */
export class EventDetector {
  readonly #arrivals: Map<string, Arrival>;
  /** Group -> the latest version of its intent (the requested state) under which it was seen online. */
  readonly #ranUnder = new Map<string, number>();

  /** `arrivals`: those that an earlier agent has not completed. */
  constructor(private readonly parts: EventsParts, arrivals: readonly Arrival[] = []) {
    this.#arrivals = new Map(arrivals.map((one) => [one.group, one]));
  }

  get arrivals(): Arrival[] {
    return [...this.#arrivals.values()];
  }

  /** Notes where the groups are now. */
  observe({ groups }: Groups): void {
    for (const { name, intent, servers } of groups) {
      if (intent.run && servers.some(({ status }) => status === "online")) this.#ranUnder.set(name, intent.version);
    }
  }

  /** Returns the event that this line completes, if there is one. */
  read(line: JournalLine): Alert | undefined {
    if (line.kind === "final-action") return finalAction(line);
    if (line.kind === "won") this.#won(line);
    if (line.kind !== "online" && line.kind !== "online-without") return undefined;
    const { group, server, time } = line;
    const arrival = this.#arrivals.get(group);
    this.#arrivals.delete(group);
    if (arrival === undefined) return undefined;
    const { kind, epoch, text } = arrival;
    const failover = kind === "failover";
    return {
      key: `${kind}/group/${group}/${epoch}`,
      status: "event",
      kind,
      severity: failover ? "warning" : "notice",
      subject: { kind: "group", name: group },
      what: `${group} has ${failover ? "failed over" : "moved"} to ${server}`,
      why: `${text} ${line.text}`,
      todo: failover ? [`see what happened: baton why ${group}`] : [],
      since: time,
    };
  }

  #won(line: Won): void {
    const { group, epoch = 0, text, time } = line;
    const kind = line.cause === "failover" ? this.#classify(line) : line.cause;
    if (kind !== "start") return void this.#arrivals.set(group, { group, kind, epoch, text, time });
    // A start that is tried again, perhaps by the next agent, still completes the failover.
    const before = this.#arrivals.get(group);
    if (before && Date.parse(time) - Date.parse(before.time) > EVENT_TTL_MS) this.#arrivals.delete(group);
  }

  /**
   * Classifies an acquisition. The engine's cause is `failover` whenever another server had the group before, but a
   * notification says so only if something failed.
   */
  #classify({ group: name, why }: Won): Arrival["kind"] | "start" {
    const before = why.kind === "chosen" ? why.before : null;
    const group = this.parts.view().groups.find((one) => one.name === name);
    if (before?.kind !== "released" || group === undefined) return "failover";
    if (this.parts.askedToLeave(before.server)) return "move";
    if (group.servers.some(({ name, errors }) => name === before.server && errors > 0)) return "failover";
    const ranUnder = this.#ranUnder.get(name);
    if (ranUnder === undefined) return group.servers.some(({ status }) => status === "unknown") ? "failover" : "start";
    const by = authorOf(group);
    return group.intent.version > ranUnder && (typeof by === "string" || by.kind === "drain") ? "move" : "failover";
  }
}

/** The final actions after which this agent can no longer send notifications. */
const TERMINAL_ACTIONS: Readonly<Record<string, { does: string; back: string }>> = {
  "stop-service": { does: "is stopping its agent", back: "start its agent" },
  "shutdown": { does: "is shutting down", back: "power the server on" },
  "reboot": { does: "is rebooting", back: "check that the server has come back" },
};

function finalAction({ action, server, text, time }: JournalLine & { kind: "final-action" }): Alert | undefined {
  const end = TERMINAL_ACTIONS[action];
  return end && {
    key: `final-action/server/${server}/${time}`,
    status: "event",
    kind: "final-action",
    severity: "critical",
    subject: { kind: "server", name: server },
    what: `${server} ${end.does} as the last recovery step after a failure`,
    why: `${text} The groups that ran on ${server} are down unless another server takes them over.`,
    todo: [
      "check where the groups are: run baton status on another server",
      `fix the cause on ${server}, and ${end.back}`,
    ],
    since: time,
  };
}
