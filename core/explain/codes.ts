/**
 * The catalogue of numeric error codes for `baton explain`: one entry for each code that a built-in plugin type, the
 * agent or a command can report.
 *
 * @module
 */
import { symptomIn } from "../base/outside_text.ts";
import { WARNING_OFFSET } from "../cluster/numbers.ts";
import { appliesTo } from "./areas.ts";
import { ADDRESS, NIC, ROUTE, SOURCE_DEST_CHECK } from "./codes/addresses.ts";
import { BOOT, CLOCK, FOREIGN_OWNER, PACKET_FILTER, PATH, SERVERS_DIFFER } from "./codes/between_servers.ts";
import { UNREADABLE_PACKETS } from "./codes/unreadable_packets.ts";
import { ARGUMENTS, NO_AGENT, OUTPUT, REFUSED } from "./codes/command.ts";
import {
  CONFIG_CONFLICT,
  CONFIG_NAME,
  CONFIG_SYNTAX,
  CONFIG_TIMING,
  CONFIG_TYPE,
  CONFIG_VALUE,
} from "./codes/config.ts";
import {
  AUTOSTART,
  AWS_API_PATH,
  CONDITIONAL_WRITES,
  CREDENTIALS,
  ROUTE_MISSING,
  UNIT,
  UNPAUSABLE,
} from "./codes/prerequisites.ts";
import { INTERNAL, PROGRAM } from "./codes/machine.ts";
import { ADDRESS_TAKEN, FILE_SYSTEM, NO_LINK, RECORD_CHANGED } from "./codes/resources.ts";
import { BGP } from "./codes/bgp.ts";
import { MIRROR } from "./codes/mirror.ts";
import { NOTIFICATION } from "./codes/notification.ts";
import { REQUEST } from "./codes/request.ts";
import { SERVICE } from "./codes/service.ts";
import { IDENTITY, KEY, PORT, STATE_DIRECTORY, WATCHDOG } from "./codes/start.ts";
import { TIMEOUT } from "./codes/timeout.ts";
import type { Cause, CodeEntry, Failed } from "./entry.ts";

/** All entries, sorted by code. */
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
  PACKET_FILTER,
  BOOT,
  FOREIGN_OWNER,
  SERVERS_DIFFER,
  CREDENTIALS,
  AWS_API_PATH,
  ROUTE_MISSING,
  CONDITIONAL_WRITES,
  AUTOSTART,
  UNREADABLE_PACKETS,
  UNIT,
  NOTIFICATION,
  UNPAUSABLE,
  INTERNAL,
  CONFIG_SYNTAX,
  CONFIG_VALUE,
  CONFIG_NAME,
  CONFIG_TIMING,
  CONFIG_TYPE,
  CONFIG_CONFLICT,
  KEY,
  IDENTITY,
  STATE_DIRECTORY,
  PORT,
  WATCHDOG,
  ARGUMENTS,
  NO_AGENT,
  REFUSED,
  OUTPUT,
];

/** The result of looking up a code: its entry, and whether the code is that entry's warning form. */
export interface Meaning {
  entry: CodeEntry;
  /** True if the code is the entry's code plus 100. */
  warning: boolean;
}

/** Looks up a code. Returns undefined if it is not built in. */
export function meaningOf(code: number): Meaning | undefined {
  const exact = CODES.find((entry) => entry.code === code);
  if (exact) return { entry: exact, warning: false };
  const entry = CODES.find((each) => each.code + WARNING_OFFSET === code);
  return entry && { entry, warning: true };
}

/**
 * Returns the causes that match a failure's symptom (`shown`), most likely first, and the other causes. If the plugin
 * type that reported the code is known, only causes that apply to it are included. A drop-in or a script may report no
 * symptom, or one of its own; then the text from AWS or the operating system in its message may still identify the
 * cause.
 */
export function causesOf(
  entry: CodeEntry,
  { message, symptom, type }: Partial<Failed> = {},
): { shown: Cause[]; others: Cause[] } {
  const applicable = entry.causes.filter((cause) => appliesTo(type, cause));
  const withSymptom = (seen: string | undefined) =>
    applicable.filter(({ symptoms = [] }) => symptoms.some((one) => one === seen));
  const named = withSymptom(symptom);
  const shown = named.length > 0 || message === undefined ? named : withSymptom(symptomIn(message));
  return { shown, others: applicable.filter((cause) => !shown.includes(cause)) };
}
