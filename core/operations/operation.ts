/**
 * The form of an entry in `table.ts`. It is data and pure functions, so that the agent, the command line and the
 * browser can all read it.
 *
 * @module
 */
import type { OperatorRequest } from "../cluster/events.ts";
import type { Happenings, OperatorKind } from "../cluster/reasons/happening.ts";
import type { View } from "../cluster/view.ts";

/** A request that any server may pass on. A server is never asked from elsewhere to leave. */
export type PassedRequest = Exclude<OperatorRequest, { op: "leave" }>;

/**
 * An argument. A `name` is required, and the command takes it as the argument `arg`. The others may be left out, and
 * are options with the lines `help`: a `time` is `--for`.
 */
export type Field =
  | { kind: "name"; about: string; arg: string }
  | { kind: "flag" | "time" | "reason"; about: string; help: string };

/** The arguments by their names in the API. */
export type Fields = Readonly<Record<string, Field>>;

/** Their values. */
export type Values<Some extends Fields = Fields> = {
  [Name in keyof Some]: {
    name: string;
    flag: boolean | undefined;
    time: number | undefined;
    reason: string | undefined;
  }[Some[Name]["kind"]];
};

/** An operation. Every one needs the right `operate`. */
export interface Operation<Some extends Fields = Fields> {
  /** Its name in the OpenAPI document. */
  id: string;
  /** One line without a full stop. */
  summary: string;
  /** Whole sentences, for the API. */
  description?: string;
  fields: Some;
  /** Only if every server would answer in the same way. */
  dryRun: boolean;
  /** Returns the request for the engine. */
  request(values: Values<Some>, by: string): PassedRequest;
  /** Returns whether a server knows of the request. Left out: its status does not show it. */
  isHeard?(values: Values<Some>, view: View): boolean;
  command?: CommandWords<Some>;
  /** The buttons of the console that make sense now. */
  buttons?: {
    group?(group: GroupSummary): Button<GroupSummary>[];
    server?(server: ServerSummary): Button<ServerSummary>[];
    monitor?(monitor: MonitorSummary): Button<MonitorSummary>[];
  };
  /** The sentences for the lines that its rule writes into the journal. */
  journal?: Partial<OperatorWording>;
}

/** The sentence of each line that tells of an operator's request. */
export type OperatorWording = { [Kind in OperatorKind]: (facts: Happenings[Kind]) => string };

/** The command of an operation. Its texts have lines of at most 80 characters. */
export interface CommandWords<Some extends Fields = Fields> {
  /** Left out: that of the operation. */
  summary?: string;
  help: string;
  /** The help of `--on`, if it is not the usual one; null if there is no such option. */
  on?: string | null;
  /** True if `--all` stands for every group. */
  all?: boolean;
  /** The help of `--dry-run`, if the command has it. */
  dryRun?: string;
  /** A flag that asks for the operation with its name instead, and its help. */
  opposite?: { name: string; help: string };
  /** The help of `--yes`, and the refusal without it. */
  consent?: { help: string; refusal(values: Values<Some>): string };
  /** The result to wait for (`core/cli/operations/command.ts`). Left out: none. */
  waitsFor?: "group" | "drain" | "suspension" | "resumption" | "version";
  /** Returns the sentence for a request that was accepted by the server `on`, if nothing is waited for. */
  accepted?(values: Values<Some>, on: string | undefined, opposite: boolean): string;
  /** The exit statuses, if they are not the usual ones. */
  exit?: string;
}

/** The facts of the console's summary that buttons depend on. */
interface GroupSummary {
  name: string;
  state: string;
  /** The servers that carry it, and those that it can be moved to. */
  servers: readonly string[];
  targets: readonly { server: string; unfit: boolean }[];
  frozen: boolean;
  freezeConfirmed: boolean;
}

interface ServerSummary {
  name: string;
  drained: boolean;
  groups: readonly string[];
}

interface MonitorSummary {
  name: string;
  status: string;
}

/** A button for a group, a server or a monitor. */
export interface Button<Subject> {
  label: string;
  /** Its consequences, in sentences. */
  effect: string;
  /** The arguments besides the name of the subject. */
  fields?: Record<string, unknown>;
  /** Returns whether the result is there. Left out: the answer of the agent is the result. */
  isDone?(now: Subject, summary: { groups: readonly GroupSummary[] }): boolean;
}

/** The longest suspension with an end, and the latest reminder of a freeze, in milliseconds: a year. */
export const MAX_FOR_MS = 365 * 86_400_000;

/** Declares an operation. */
export function operation<Some extends Fields>(declared: Operation<Some>): Operation {
  return declared as unknown as Operation;
}
