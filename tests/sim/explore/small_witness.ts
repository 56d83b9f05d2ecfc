/** The explorer's witness, with the record of the one group. It responds at once or not at all. */
import type { Command, Event, WitnessRecord } from "../../../core/cluster/events.ts";

/** The prefix of the record's version strings. */
export const PAGE = "page";

/** A request to the witness, and its outcome. */
type WitnessCommand = Extract<Command, { do: "witness-read" | "witness-write" }>;
type Outcome = Extract<Event, { type: "witness" }>["outcome"];

/** The record and its version. It is replaced, never mutated. */
export interface Page {
  version: number;
  record: WitnessRecord | null;
}

/** Returns the record after a request, and the outcome. */
export function answerOf(page: Page, command: WitnessCommand): { page: Page; outcome: Outcome } {
  const { version, record } = page;
  const named = record === null ? null : versionOf(version);
  if (command.do === "witness-read") {
    return {
      page,
      outcome: record === null ? { kind: "none" } : { kind: "record", version: versionOf(version), record },
    };
  }
  if (command.expected !== named) return { page, outcome: { kind: "conflict" } };
  return {
    page: { version: version + 1, record: command.record },
    outcome: { kind: "written", version: versionOf(version + 1) },
  };
}

/** Formatted like an incarnation, so that fingerprints normalize it in the same way. */
function versionOf(count: number): string {
  return `${PAGE}-${count}`;
}
