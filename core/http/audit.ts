/**
 * Notes every operation in the journal: who asked for it, from where and with which token, what, and with
 * which result.
 *
 * @module
 */
import { plainText } from "../base/plain_text.ts";
import type { Caller } from "./access.ts";
import type { StatusSource } from "./source.ts";

/** Most characters of a name, or of a field in the journal, which has no room for a whole file. */
const MAX_TEXT = 64;
/** The longest reason, in characters. Some are in every heartbeat, which must stay small. */
export const MAX_REASON = 200;

/** An operation that somebody requests. */
export interface Requested {
  operation: string;
  by: string;
  /** The origin of the request, and its token. */
  caller: Pick<Caller, "from" | "token">;
  /** The fields of the request. */
  fields: object;
}

/** Carries out an operation with `work`, and notes it. */
export async function audited<Result>(
  { journal }: Pick<StatusSource, "journal">,
  { operation, by, caller: { from, token }, fields }: Requested,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  const note = (refused: string | null) => {
    const asked = shortened(fields);
    const { group, monitor } = asked;
    const subject = { ...(group === undefined ? {} : { group }), ...(monitor === undefined ? {} : { monitor }) };
    journal.record([{
      code: "operator",
      level: "info",
      kind: "operation",
      operation,
      by,
      from,
      token,
      asked,
      refused,
      ...subject,
    }]);
  };
  try {
    const result = await work();
    note(null);
    return result;
  } catch (thrown) {
    note(thrown instanceof Error ? thrown.message : String(thrown));
    throw thrown;
  }
}

/** Returns the author's name as one plain line. */
export function authorOf(by: unknown): string {
  return plainText(String(by ?? "").trim(), MAX_TEXT).trim() || "operator";
}

/** Of a table, such as files with their texts, only the names are logged. */
function namesIn(value: unknown): unknown {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? Object.keys(value) : value;
}

function shortened(fields: object): Record<string, string> {
  // What was left out, or is off, would only make the line longer.
  const given = Object.entries(fields).map(([name, value]) => [name, namesIn(value)] as const).filter(([name, value]) =>
    name !== "by" && value !== undefined && value !== false && String(value) !== ""
  );
  return Object.fromEntries(given.map(([name, value]) => {
    const text = String(value);
    return [
      name,
      text.length > (name === "reason" ? MAX_REASON : MAX_TEXT) ? `of ${text.length} characters` : plainText(text),
    ];
  }));
}
