/**
 * The plan of a history: everything that is done to the world and when, as lines of text. The same plan always gives
 * the same history. A plan without some of its lines is a plan too, so a long history can be shortened.
 *
 *     seed 347
 *     kind three
 *     groups 1
 *     quiet 61.5
 *     0.5123 start server=server1
 *     3.2 pause server=@carrier for=300 events-first
 *
 * The time before an action is in seconds, times in it are in milliseconds. `a..b` is a range for a random value.
 * `@carrier` (the active server) is a role that the latest `roles` action has assigned.
 *
 * @module
 */

/** A parameter of an action: a word, a number, a flag, or a range. */
export type Value = string | number | true | readonly [number, number];

/** An action on the world. */
export interface Action {
  /** True time since the world began, in milliseconds. */
  atMs: number;
  what: string;
  params: Readonly<Record<string, Value>>;
}

/** The plan of a history. */
export interface Plan {
  /** The seed of all random choices while the history runs. */
  seed: number;
  /** The kind of cluster. */
  kind: string;
  groups: number;
  /** True if routes are simulated, and monitors check them. */
  cloud: boolean;
  /** True if a minority becomes slow at the end, while groups have to move all the same. */
  grey?: boolean;
  /** True if an operator maintains a server at the end: drains it, restarts it and uses it again. */
  maintained?: boolean;
  /** True if the data of all groups is mirrored. */
  mirrored?: boolean;
  /** True if dead man's switches may fire although their agents run, and EC2 may report terminations. */
  surprises?: boolean;
  /**
   * True if the first group has a stop time, and the second can be killed at once. Otherwise all have the same timing.
   */
  timed?: boolean;
  /** True if services take time to respond, may crash, and have monitors with a grace period. */
  services?: boolean;
  /** True if a guarantee is checked at the end, with one more fault (`trials.ts`). It needs `services`. */
  trial?: boolean;
  /** True if configurations are applied and instances are replaced. */
  changes?: boolean;
  /** True if the groups pause when their leases expire. */
  pauses?: boolean;
  /** True if a guarantee about pauses is checked at the end (`pause_trials.ts`). */
  outage?: boolean;
  /** True if an active server loses power at the end (`power_loss.ts`). */
  blackout?: boolean;
  /** True if the history consists of stories about the recovery policy, which follow from the seed. */
  recovery?: boolean;
  /** True if routes change while services start, and start jobs outlast them. It needs `services`. */
  overlap?: boolean;
  /** True if the history consists of an administrator's work on the service, which follows from the seed. Left out: no. */
  admin?: boolean;
  /** True if the history consists of a failed stop, which follows from the seed. Left out: no. */
  stops?: boolean;
  /** True if the addresses are cloud addresses, and the AWS API fails (`aws_outages.ts`). */
  aws?: boolean;
  /** When all faults stop. */
  quietMs: number;
  /** The actions in the order of time. */
  actions: readonly Action[];
}

/** The flags of a plan, each written on a line of its own if it is set. */
export const FLAGS = [
  "cloud",
  "grey",
  "maintained",
  "mirrored",
  "surprises",
  "timed",
  "services",
  "trial",
  "changes",
  "pauses",
  "outage",
  "blackout",
  "recovery",
  "overlap",
  "admin",
  "stops",
  "aws",
] as const;

/** Rounds a time to the precision in which it is written: tenths of a millisecond. */
export function tenths(ms: number): number {
  return Math.round(ms * 10) / 10;
}

/** Writes a plan. */
export function formatPlan(plan: Plan): string {
  const { seed, kind, groups, quietMs, actions } = plan;
  return [
    `seed ${seed}`,
    `kind ${kind}`,
    `groups ${groups}`,
    ...FLAGS.filter((flag) => plan[flag]),
    `quiet ${seconds(quietMs)}`,
    ...actions.map(formatAction),
  ].join("\n") + "\n";
}

/** Writes an action as one line. */
export function formatAction({ atMs, what, params }: Action): string {
  const words = Object.entries(params).map(([key, value]) => {
    if (value === true) return key;
    return `${key}=${typeof value === "object" ? value.join("..") : value}`;
  });
  return [seconds(atMs), what, ...words].join(" ");
}

/** Reads a plan. It ignores empty lines and lines that begin with `#`. */
export function parsePlan(text: string): Plan {
  const plan = { seed: 0, kind: "", groups: 1, cloud: false, quietMs: NaN, actions: [] as Action[] };
  const ends: { [Flag in typeof FLAGS[number]]?: boolean } = {};
  text.split("\n").forEach((line, index) => {
    const words = line.trim().split(/\s+/);
    const [first = "", second = ""] = words;
    if (first === "" || first.startsWith("#")) return;
    const flag = FLAGS.find((one) => one === first);
    if (/^\d/.test(first)) plan.actions.push(actionOf(words, index + 1));
    else if (first === "seed") plan.seed = numberOf(second, index + 1);
    else if (first === "kind") plan.kind = second;
    else if (first === "groups") plan.groups = numberOf(second, index + 1);
    else if (flag) ends[flag] = true;
    else if (first === "quiet") plan.quietMs = milliseconds(second, index + 1);
    else {
      const words = ["seed", "kind", "groups", ...FLAGS, "quiet"].join(", ");
      throw new Error(`line ${index + 1}: a plan has ${words} and actions; not ${first}`);
    }
  });
  if (plan.kind === "" || Number.isNaN(plan.quietMs)) throw new Error("a plan needs a line `kind` and a line `quiet`");
  plan.actions.sort((a, b) => a.atMs - b.atMs);
  return { ...plan, ...ends };
}

function actionOf([time = "", what = "", ...words]: readonly string[], line: number): Action {
  if (what === "") throw new Error(`line ${line}: after the time comes what is done`);
  const params: Record<string, Value> = {};
  for (const word of words) {
    const at = word.indexOf("=");
    if (at === -1) params[word] = true;
    else params[word.slice(0, at)] = valueOf(word.slice(at + 1));
  }
  return { atMs: milliseconds(time, line), what, params };
}

const NUMBER = /^-?\d+(?:\.\d+)?(?:e-?\d+)?$/;

function valueOf(word: string): Value {
  if (NUMBER.test(word)) return Number(word);
  const [from = "", to = "", ...more] = word.split("..");
  if (more.length === 0 && NUMBER.test(from) && NUMBER.test(to)) return [Number(from), Number(to)];
  return word;
}

function numberOf(word: string, line: number): number {
  if (!NUMBER.test(word)) throw new Error(`line ${line}: ${word} is no number`);
  return Number(word);
}

function seconds(ms: number): string {
  return String(Number((ms / 1_000).toFixed(4)));
}

function milliseconds(word: string, line: number): number {
  return tenths(numberOf(word, line) * 1_000);
}
