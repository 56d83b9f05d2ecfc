/**
 * The names that `cluster.yaml` declares: checks that they are unique, lists them for shell completion, and formats the
 * message for an unknown name.
 *
 * @module
 */
import { isMap, isScalar, parseDocument } from "yaml";
import { FAULT_CODES } from "../base/fault.ts";
import { nearest } from "../base/nearest.ts";
import type { Place, Problems } from "./problem.ts";

/** The kinds of things that have names. */
export type NamedKind =
  | "group"
  | "resource"
  | "monitor"
  | "automatic monitor"
  | "check"
  | "tie-breaker"
  | "witness"
  | "exclusion rule";

/** A name that is in use. */
export interface NamedThing {
  kind: NamedKind;
  place: Place;
}

/** Words with a meaning of their own as a recovery target. */
const RESERVED = /^localserver$/i;

/**
 * The names of groups, resources, monitors and tie-breakers. They are unique in the cluster, because commands, log
 * lines and recovery targets use a name without its kind.
 */
export class Names {
  readonly #taken = new Map<string, NamedThing>();
  constructor(private readonly problems: Problems) {}

  /** Registers a name. Reports a name that is already in use. */
  claim(name: string, kind: NamedKind, place: Place): void {
    if (RESERVED.test(name)) {
      this.problems.add(
        place,
        `the name ${name} is reserved, because it is a keyword in a monitor's \`recovery.target\` ` +
          "setting; choose another name",
        FAULT_CODES.fileName,
      );
      return;
    }
    const taken = this.#taken.get(name);
    if (taken === undefined) {
      this.#taken.set(name, { kind, place });
      return;
    }
    this.problems.add(
      place,
      `the ${kind} ${name} has the same name as the ${taken.kind} in line ${taken.place.line}; names must be unique ` +
        "in the cluster",
      FAULT_CODES.fileName,
    );
  }

  get(name: string): NamedThing | undefined {
    return this.#taken.get(name);
  }
}

// Reads the names in a `cluster.yaml`, even an invalid one, for shell completion. Completion must be fast and report no
// errors, so this loads no plugins.

/** The names of groups, servers, monitors and resources, in the order of the file. */
type DeclaredNames = Record<"groups" | "servers" | "monitors" | "resources", string[]>;

/** Returns the names that a text declares, or empty lists if it can't be parsed. */
export function declaredNames(text: string): DeclaredNames {
  const document = parseDocument(text);
  const keysOf = (...path: string[]): string[] => {
    const part = isMap(document.contents) ? document.getIn(path) : undefined;
    return isMap(part) ? part.items.flatMap(({ key }) => isScalar(key) ? [String(key.value)] : []) : [];
  };
  const groups = keysOf("groups");
  const resources = groups.flatMap((group) => keysOf("groups", group, "resources"));
  return { groups, servers: keysOf("servers"), monitors: keysOf("monitors"), resources };
}

/** Returns the message for an unknown name, which suggests a similar known one. */
export function unknownName(
  kind: "server" | "group" | "resource" | "monitor",
  name: string,
  known: readonly string[],
): string {
  const suggestion = nearest(name, known);
  return `there is no ${kind} ${name}; ` +
    `${
      suggestion === undefined
        ? `the defined ${kind}s are: ${known.join(", ") || "none"}`
        : `did you mean ${suggestion}?`
    }`;
}
