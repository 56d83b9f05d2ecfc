/**
 * Serializes an engine's state (`state.ts`) as canonical text, so that equal states give equal text: JSON with sorted
 * keys, maps as objects and sets as arrays.
 *
 * ## Which numbers are timestamps
 *
 * Every number whose name ends in `Ms`, and each one in an array or map with such a name, is a timestamp, except for
 * the durations in {@linkcode DURATION_FIELDS}. Timestamps are on the server's own clock, except that one next to an
 * `incarnation` field is on the clock of the server under whose name it is stored. The fields of a reason (an object
 * with a `kind`) are durations. Two engines in the same state at different times differ only in their timestamps
 * (`tests/unit/cluster/state_test.ts` checks this for all fields).
 *
 * @module
 */
import type { EngineState } from "./state.ts";

/** The fields that are durations, not timestamps. */
const DURATION_FIELDS: ReadonlySet<string> = new Set([
  "detectionMs",
  "intervalMs",
  "killStopMs",
  "leaseMs",
  "owedMs",
  "needsMs",
  "pauseMs",
  "stopMs",
  "stopTimeMs",
  "wantedWaitMs",
  "waitsMs",
  "askedForMs",
  "budgetMs",
  "forMs",
  "lastedMs",
  "lateByMs",
  "leftMs",
  "startTookMs",
  "stopTookMs",
  "theirDetectionMs",
  "tookMs",
]);

/**
 * The fields of the state tree that hold messages for people. No decision depends on their content, at most on their
 * presence.
 */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set([
  "crowded",
  "message",
  "reason",
  "said",
  "slow",
  "unwell",
  "waitsFor",
  "why",
]);

/** The fields that are written under the name with which a release has printed them as JSON. */
const PRINTED_NAMES: ReadonlyMap<string, string> = new Map([
  ["attemptOrderedMs", "fencedMs"],
  ["fenceDeadlineMs", "fencedMs"],
]);

/** The clock of a reason's fields, which are never timestamps. */
const NO_CLOCK = "";

/** The options of {@linkcode stateText}. */
export interface StateTextOptions {
  /**
   * Maps a timestamp on the clock of `server` to the number to write, such as its age. Default: the timestamp itself.
   */
  time?: (ms: number, server: string) => number;
  /** True to write only whether a message is present. Reasons contain times on which no decision depends. */
  brief?: boolean;
}

/** Returns the text of a state. */
export function stateText(state: Readonly<EngineState>, options: StateTextOptions = {}): string {
  return new Writer(state, options).text;
}

/** The properties of a field that follow from its name. */
interface Field {
  /** The name with its colon. */
  label: string;
  isTime: boolean;
  isMessage: boolean;
  /** The keys of the latest object in this field, as found and sorted. The next object usually has the same keys. */
  names: readonly string[];
  sorted: readonly string[];
}

const FIELDS = new Map<string, Field>();

/** Returns the properties of a field. They depend only on its name, so they are cached. */
function fieldOf(name: string): Field {
  const known = FIELDS.get(name);
  if (known) return known;
  const isTime = name.endsWith("Ms") && !DURATION_FIELDS.has(name);
  const field = {
    label: `${JSON.stringify(PRINTED_NAMES.get(name) ?? name)}:`,
    isTime,
    isMessage: MESSAGE_FIELDS.has(name),
    names: [],
    sorted: [],
  };
  FIELDS.set(name, field);
  return field;
}

/**
 * Returns the names in alphabetical order. Sorting is most of the work, so the previous result is reused if possible.
 */
function sortedNames(names: readonly string[], field: Field): readonly string[] {
  if (names.length !== field.names.length || names.some((name, index) => name !== field.names[index])) {
    field.names = names;
    field.sorted = names.toSorted();
  }
  return field.sorted;
}

/** The context of a value in the tree. */
interface Place {
  field: Field;
  /** True if the value is a timestamp, or contains timestamps. */
  isTime: boolean;
  /** The nearest name of a server above the value. */
  under: string;
  /** The server on whose clock its times are. */
  clock: string;
}

class Writer {
  text = "";
  readonly #servers: ReadonlySet<string>;

  constructor(state: Readonly<EngineState>, private readonly options: StateTextOptions) {
    const { me } = state.local;
    this.#servers = new Set([me, ...state.peers.keys()]);
    this.#write(state, { field: fieldOf(""), isTime: false, under: me, clock: me });
  }

  #write(value: unknown, place: Place): void {
    if (typeof value === "number") this.#number(value, place);
    else if (typeof value === "string") this.text += JSON.stringify(value);
    else if (typeof value !== "object" || value === null) this.text += value;
    else if (Array.isArray(value)) this.#list(value, place);
    else if (value instanceof Set) this.#list([...value].sort(), place);
    else if (value instanceof Map) this.#record([...value.keys()], (name) => value.get(name), place);
    else {
      const fields = value as Record<string, unknown>;
      const innerPlace = fields["kind"] !== undefined
        ? { ...place, clock: NO_CLOCK }
        : fields["incarnation"] === undefined
        ? place
        : { ...place, clock: place.under };
      this.#record(Object.keys(fields), (name) => fields[name], innerPlace);
    }
  }

  #list(values: readonly unknown[], place: Place): void {
    let separator = "";
    this.text += "[";
    for (const value of values) {
      this.text += separator;
      separator = ",";
      this.#write(value, place);
    }
    this.text += "]";
  }

  #record(
    names: readonly string[],
    of: (name: string) => unknown,
    { field: above, isTime, under, clock }: Place,
  ): void {
    let separator = "";
    this.text += "{";
    for (const name of sortedNames(names, above)) {
      const value = of(name);
      if (value === undefined) continue;
      const field = fieldOf(name);
      this.text += separator + field.label;
      separator = ",";
      if (
        this.options.brief && field.isMessage &&
        (typeof value === "string" || typeof value === "object" && value !== null)
      ) {
        this.text += "true";
      } else {
        const server = this.#servers.has(name) ? name : under;
        this.#write(value, { field, isTime: isTime || field.isTime, under: server, clock });
      }
    }
    this.text += "}";
  }

  #number(value: number, { isTime, clock }: Place): void {
    const { time } = this.options;
    const shown = time && isTime && clock !== NO_CLOCK && Number.isFinite(value) ? time(value, clock) : value;
    this.text += Number.isFinite(shown) ? shown : `"${shown}"`;
  }
}

// The human-readable form of the state: each value is on one line if it fits, and times are relative to now.

/** The longest line, in characters. */
const WIDTH = 80;

/**
 * Returns a state as plain data. Times are milliseconds from now, so times in the past are negative. Times on the clock
 * of another server count from when its latest heartbeat was made.
 */
export function stateNow(state: Readonly<EngineState>): unknown {
  const { me, nowMs } = state.local;
  const time = (ms: number, server: string) => {
    const fromMs = server === me ? nowMs : state.peers.get(server)?.heartbeat?.sentMs ?? ms;
    return Math.round(ms - fromMs);
  };
  return JSON.parse(stateText(state, { time }));
}

/**
 * Returns the part of the result of {@linkcode stateNow} that `path` names, such as `groups.web.lease`; undefined if
 * there is none.
 */
export function partOfState(state: unknown, path = ""): unknown {
  let part = state;
  for (const name of path.split(".").filter((name) => name !== "")) {
    if (Array.isArray(part)) part = part.find((one) => one?.name === name);
    else part = isRecord(part) && Object.hasOwn(part, name) ? part[name] : undefined;
  }
  return part;
}

/** Returns the lines of a state, or of a part of it. */
export function stateLines(value: unknown, indent = ""): string[] {
  if (!isRecord(value) && !Array.isArray(value)) return [indent + inline(value)];
  const fields: [string, unknown][] = Array.isArray(value)
    ? value.map((one) => [isRecord(one) && typeof one["name"] === "string" ? one["name"] : "-", one])
    : Object.entries(value);
  return fields.flatMap(([name, field]) => {
    const line = `${indent}${name}: ${inline(field)}`;
    const isNested = typeof field === "object" && field !== null;
    return isNested && line.length > WIDTH ? [`${indent}${name}:`, ...stateLines(field, `${indent}  `)] : [line];
  });
}

function inline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inline).join(", ")}]`;
  if (isRecord(value)) {
    const fields = Object.entries(value).map(([name, field]) => `${name}: ${inline(field)}`);
    return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
  }
  return typeof value === "string" && /^-?\w[\w.-]*$/.test(value) ? value : JSON.stringify(value);
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
