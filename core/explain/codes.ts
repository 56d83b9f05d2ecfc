/**
 * The catalogue of numbers: one entry for each number that a built-in type, the agent or a command can give.
 *
 * @module
 */
import { symptomIn } from "../base/outside_text.ts";
import { WARNING_OFFSET } from "../cluster/numbers.ts";
import { canMeet } from "./areas.ts";
import { ADDRESS, NIC, ROUTE, SOURCE_DEST_CHECK } from "./codes/addresses.ts";
import { BOOT, CLOCK, DIFFERS, FILTER, FOREIGN, PATH } from "./codes/between.ts";
import { UNCLEAR } from "./codes/unclear.ts";
import { ARGUMENTS, NO_AGENT, OUTPUT, REFUSED } from "./codes/command.ts";
import { FILE_NAME, FILE_SENSE, FILE_TEXT, FILE_TIMES, FILE_TYPE, FILE_VALUE } from "./codes/file.ts";
import { AUTOSTART, CONDITIONS, CREDENTIALS, ROUTE_ROW, UNIT, UNPAUSABLE, WAY_OUT } from "./codes/foundations.ts";
import { INTERNAL, PROGRAM } from "./codes/machine.ts";
import { ADDRESS_TAKEN, FILE_SYSTEM, NO_LINK, RECORD_CHANGED } from "./codes/names.ts";
import { BGP } from "./codes/bgp.ts";
import { MIRROR } from "./codes/mirror.ts";
import { NOTIFICATION } from "./codes/notification.ts";
import { REQUEST } from "./codes/request.ts";
import { SERVICE } from "./codes/service.ts";
import { IDENTITY, KEY, PORT, STATE_FOLDER, WATCHDOG } from "./codes/start.ts";
import { TIMEOUT } from "./codes/timeout.ts";
import type { Cause, CodeEntry, Failed } from "./entry.ts";

/** All entries, by their numbers. */
export const CODES: readonly CodeEntry[] = [
  PROGRAM,
  REQUEST,
  TIMEOUT,
  ADDRESS,
  ROUTE,
  NIC,
  SOURCE_DEST_CHECK,
  ADDRESS_TAKEN,
  NO_LINK,
  RECORD_CHANGED,
  FILE_SYSTEM,
  MIRROR,
  BGP,
  SERVICE,
  CLOCK,
  PATH,
  FILTER,
  BOOT,
  FOREIGN,
  DIFFERS,
  CREDENTIALS,
  WAY_OUT,
  ROUTE_ROW,
  CONDITIONS,
  AUTOSTART,
  UNCLEAR,
  UNIT,
  NOTIFICATION,
  UNPAUSABLE,
  INTERNAL,
  FILE_TEXT,
  FILE_VALUE,
  FILE_NAME,
  FILE_TIMES,
  FILE_TYPE,
  FILE_SENSE,
  KEY,
  IDENTITY,
  STATE_FOLDER,
  PORT,
  WATCHDOG,
  ARGUMENTS,
  NO_AGENT,
  REFUSED,
  OUTPUT,
];

/** The meaning of a number: its entry, and whether it is the warning of that entry. */
export interface Meaning {
  entry: CodeEntry;
  /** True if the number is that of the entry + 100. */
  warning: boolean;
}

/** Looks a number up. Returns undefined if no built-in type gives it. */
export function meaningOf(code: number): Meaning | undefined {
  const exact = CODES.find((entry) => entry.code === code);
  if (exact) return { entry: exact, warning: false };
  const entry = CODES.find((each) => each.code + WARNING_OFFSET === code);
  return entry && { entry, warning: true };
}

/**
 * Returns the causes that the failure shows, the likeliest first, and the other causes. If the type that gave the
 * number is known, only the causes that it can meet. The symptom decides. A drop-in or a script may have named none, or
 * one of its own; then the words of AWS or of the operating system in its message may still show the cause.
 */
export function causesOf(
  entry: CodeEntry,
  { message, symptom, type }: Partial<Failed> = {},
): { shown: Cause[]; others: Cause[] } {
  const met = entry.causes.filter((cause) => canMeet(type, cause));
  const showing = (seen: string | undefined) => met.filter(({ symptoms = [] }) => symptoms.some((one) => one === seen));
  const named = showing(symptom);
  const shown = named.length > 0 || message === undefined ? named : showing(symptomIn(message));
  return { shown, others: met.filter((cause) => !shown.includes(cause)) };
}
