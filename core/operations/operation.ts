/**
 * The type of an entry in `table.ts`, which defines the operator requests such as move and drain. An entry is only data
 * and pure functions, so that the agent, the command line and the web console can all use it.
 *
 * @module
 */
import type { OperatorRequest } from "../cluster/events.ts";
import type { JournalEvents, OperatorKind } from "../cluster/reasons/journal_events.ts";
import type { View } from "../cluster/view.ts";

/** A request that may be forwarded to another server. `leave` (shut the agent down) is always local. */
export type ForwardableRequest = Exclude<OperatorRequest, { op: "leave" }>;

/**
 * An argument of an operation; `about` describes it in the API. A `name` is required, and is the command's positional
 * argument `arg`. The other kinds are optional, and become options with the text `help`. The option for a `time` is
 * `--for`.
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

/** An operation. All operations require the right `operate`. */
export interface Operation<Some extends Fields = Fields> {
  /** Its name in the OpenAPI document. */
  id: string;
  /** One line without a full stop. */
  summary: string;
  /** Whole sentences, for the API. */
  description?: string;
  fields: Some;
  /** Whether it supports a dry run. True only if every server would give the same result. */
  dryRun: boolean;
  /** Returns the request for the engine. */
  request(values: Values<Some>, by: string): ForwardableRequest;
  /** Returns whether a server's view shows that it has received the request. Absent if views don't show that. */
  isReceived?(values: Values<Some>, view: View): boolean;
  command?: CommandSpec<Some>;
  /** Returns the console's buttons that apply in the current state. */
  buttons?: {
    group?(group: GroupSummary): Button<GroupSummary>[];
    server?(server: ServerSummary): Button<ServerSummary>[];
    monitor?(monitor: MonitorSummary): Button<MonitorSummary>[];
  };
  /** The messages for the journal entries that the engine writes for this operation. */
  journal?: Partial<OperatorMessages>;
}

/** The message for each kind of journal entry about an operator's request. */
export type OperatorMessages = { [Kind in OperatorKind]: (facts: JournalEvents[Kind]) => string };

/** The CLI command of an operation. Its texts have lines of at most 80 characters. */
export interface CommandSpec<Some extends Fields = Fields> {
  /** Defaults to the operation's summary. */
  summary?: string;
  help: string;
  /** The help of `--on`, if it differs from the default; null if there is no such option. */
  on?: string | null;
  /** True if the command accepts `--all` for all groups. */
  all?: boolean;
  /** The help of `--dry-run`, if the command has it. */
  dryRun?: string;
  /** A flag that requests the operation of that name instead, and its help. */
  opposite?: { name: string; help: string };
  /** The help of `--yes`, and the error message without it. */
  consent?: { help: string; refusal(values: Values<Some>): string };
  /** The result to wait for (`core/cli/operations/command.ts`), if any. */
  waitsFor?: "group" | "drain" | "suspension" | "resumption" | "version";
  /** For a command that does not wait: returns the message for a request that the server `on` has accepted. */
  accepted?(values: Values<Some>, on: string | undefined, opposite: boolean): string;
  /** The help on exit statuses, if it differs from the default. */
  exit?: string;
}

/** The fields of the console's summary that buttons depend on. */
interface GroupSummary {
  name: string;
  state: string;
  /** The servers that run it, and those that it can be moved to. */
  servers: readonly string[];
  targets: readonly { server: string; unfit: boolean }[];
  frozen: boolean;
  freezeConfirmed: boolean;
  thawUnconfirmed?: true;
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
  /** A description of its consequences. */
  effect: string;
  /** The arguments besides the name of the subject. */
  fields?: Record<string, unknown>;
  /** Returns whether the result has been reached. If absent, the operation is done once the agent has responded. */
  isDone?(now: Subject, summary: { groups: readonly GroupSummary[] }): boolean;
}

/** The maximum of `--for`, the duration of a suspension or the planned duration of a freeze: one year. */
export const MAX_FOR_MS = 365 * 86_400_000;

/** Declares an operation. */
export function operation<Some extends Fields>(declared: Operation<Some>): Operation {
  return declared as unknown as Operation;
}
