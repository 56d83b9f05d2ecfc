/**
 * Turns the value that a plugin has returned into a valid verdict. The value may be anything, and its text may come
 * from elsewhere.
 *
 * @module
 */
import { given } from "../base/defined.ts";
import { plainText } from "../base/plain_text.ts";
import { soundSymptom } from "../base/symptom.ts";
import type { Verdict } from "./verdict.ts";

/** Most characters of a message, and of the name of a measurement. */
const MAX_MESSAGE = 2_000;
const MAX_NAME = 64;
const MAX_MEASUREMENTS = 32;
/** Most dropped measurements that are named. */
const MAX_TOLD = 3;

/**
 * Returns the verdict of the type `type`. Throws a `TypeError` for a value that is not a verdict. Drops measurements
 * without a name or a finite number, and says so in the message; the status still counts. Also drops a symptom that is
 * no word.
 */
export function soundVerdict(type: string, value: unknown): Verdict {
  const { status, code, symptom, message, measurements } = fields(value);
  if (typeof message !== "string" || !["normal", "warning", "error", "unknown"].includes(status as string)) {
    throw new TypeError(`${type} gave no verdict with a status and a message`);
  }
  const { sound, refused } = sifted(fields(measurements));
  const why = refused.length === 0 ? "" : ` (left out: ${refused.slice(0, MAX_TOLD).join(", ")})`;
  return {
    status: status as Verdict["status"],
    ...(Number.isSafeInteger(code) ? { code: code as number } : {}),
    ...given({ symptom: soundSymptom(symptom) }),
    message: plainText(message, MAX_MESSAGE - why.length) + why,
    ...(sound.length > 0 ? { measurements: Object.fromEntries(sound) } : {}),
  };
}

function sifted(measurements: Record<string, unknown>): { sound: [string, number][]; refused: string[] } {
  const sound: [string, number][] = [];
  const refused: string[] = [];
  for (const [given, number] of Object.entries(measurements)) {
    const name = plainText(given, MAX_NAME).trim();
    if (name === "" || given.length > MAX_NAME) refused.push("a measurement without a name, or with a very long one");
    else if (typeof number !== "number" || !Number.isFinite(number)) {
      refused.push(`${name}, which is not a finite number`);
    } else if (sound.length >= MAX_MEASUREMENTS) refused.push(`all measurements after the first ${MAX_MEASUREMENTS}`);
    else sound.push([name, number]);
  }
  return { sound, refused: [...new Set(refused)] };
}

function fields(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? value as Record<string, unknown> : {};
}
