/**
 * Records every operation of the HTTP API in the journal: who requested it, from where and with which token, its
 * arguments, and its result.
 *
 * @module
 */
import { plainText } from "../base/plain_text.ts";
import type { Caller } from "./access.ts";
import type { StatusSource } from "./source.ts";

/** The maximum length of a name or a field value in the journal, which must not hold a whole file. */
const MAX_TEXT = 64;
/** The maximum length of an operator's reason. Some reasons are in every heartbeat, which must stay small. */
export const MAX_REASON = 200;

/** A requested operation. */
export interface Requested {
  operation: string;
  by: string;
  /** The origin of the request, and its token. */
  caller: Pick<Caller, "from" | "token">;
  /** The fields of the request. */
  fields: object;
}

/** Executes an operation by calling `work`, and records it in the journal. */
export async function audited<Result>(
  { journal }: Pick<StatusSource, "journal">,
  { operation, by, caller: { from, token }, fields }: Requested,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  const record = (refused: string | null) => {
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
    record(null);
    return result;
  } catch (thrown) {
    record(thrown instanceof Error ? thrown.message : String(thrown));
    throw thrown;
  }
}

/** Returns the author's name as one plain line. */
export function authorOf(by: unknown): string {
  return plainText(String(by ?? "").trim(), MAX_TEXT).trim() || "operator";
}

/** For a map, such as files with their contents, only the keys are logged. */
function namesIn(value: unknown): unknown {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? Object.keys(value) : value;
}

function shortened(fields: object): Record<string, string> {
  // Absent, false and empty values would only make the entry longer.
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
