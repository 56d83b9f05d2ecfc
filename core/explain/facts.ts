/**
 * Searches a reason (the structured data of a journal entry or a decision) at any depth, because reasons nest.
 *
 * @module
 */
import type { JournalLine } from "../agent/journal.ts";
import { defined } from "../base/defined.ts";
import type { Failed } from "./entry.ts";

/** Returns the failures with a numeric code that a reason contains, in order. */
export function failuresIn(reason: unknown): Failed[] {
  if (typeof reason !== "object" || reason === null) return [];
  const { code, symptom, message } = reason as Partial<Failed>;
  if (typeof code === "number" && typeof message === "string") return [{ code, ...defined({ symptom }), message }];
  return Object.values(reason).flatMap(failuresIn);
}

/** Returns whether a journal entry is about the server. That the server wrote the entry is not enough. */
export function isAbout({ server: _writer, text: _text, ...facts }: JournalLine, server: string): boolean {
  return mentions(facts, server);
}

function mentions(fact: unknown, name: string): boolean {
  if (typeof fact !== "object" || fact === null) return fact === name;
  return Object.values(fact).some((each) => mentions(each, name));
}
