/**
 * The form of an entry in the catalogue of numbers.
 *
 * @module
 */
import type { Symptom } from "../base/symptom.ts";
import type { Obscurity } from "../cluster/reasons/why.ts";

/** The area in which a cause lies. */
export type Area = "aws" | "network" | "stores" | "machine";

/** A possible cause of a number. */
export interface Cause {
  /** One sentence that describes the cause. */
  what: string;
  /** The symptoms that show this cause; for 51, why a server is not understood. Left out: nothing shows the cause. */
  symptoms?: readonly (Symptom | Obscurity)[];
  /** The area of the cause. Left out: every type that gives the number can meet it. */
  area?: Area;
  /** How to find out whether this is the cause. */
  check: string;
  /** How to repair it. */
  remedy: string;
}

/** A failure with its number. */
export interface Failed {
  /** The thing that failed, if it is not the explained thing itself. */
  of?: string;
  /** The type that gave the number, if it is known. */
  type?: string;
  code: number;
  message: string;
  /** The symptom, if it is known. */
  symptom?: string;
}

/** The entry of one number. */
export interface CodeEntry {
  code: number;
  /** A few words. */
  title: string;
  /** The meaning of the number, and the questions that it leaves open. */
  meaning: string;
  /**
   * The types that can give it, such as `resource aws-vip`, `agent`, or `command line`; `every` stands for all types.
   */
  from: readonly string[];
  /** The likeliest first. */
  causes: readonly Cause[];
  /** Commands that help. */
  commands: readonly string[];
  /** Rows of chapter 7 of the guide, by their id. */
  guide: readonly string[];
}

// The symptoms of chapter 7 of the guide, each with the number that Baton gives instead. `docs/guide.md` lists them.

/** One symptom. */
interface GuideRow {
  /** The anchor in `docs/guide.md`. */
  id: string;
  /** The thing that fails. */
  symptom: string;
  /** The guide's number; null if it gives none. */
  guideCode: number | null;
  /** Our number; null if the symptom can't occur. */
  code: number | null;
}

/** All symptoms, in the guide's order. */
export const GUIDE_ROWS: readonly GuideRow[] = [
  { id: "installer", symptom: "the installer does not start", guideCode: null, code: null },
  { id: "python", symptom: "no AWS resource starts until the OS is restarted", guideCode: null, code: null },
  {
    id: "language",
    symptom: "no AWS resource starts with an IAM role on a non-English OS",
    guideCode: null,
    code: null,
  },
  { id: "vip-99", symptom: "the virtual IP does not start: a program is missing", guideCode: 99, code: 99 },
  { id: "vip-5", symptom: "the virtual IP does not start: AWS rejects the request", guideCode: 5, code: 5 },
  { id: "vip-5-vpc", symptom: "the virtual IP does not start: no such VPC", guideCode: 5, code: 5 },
  { id: "vip-5-eni", symptom: "the virtual IP does not start: no such ENI", guideCode: 5, code: 5 },
  { id: "vip-6", symptom: "the virtual IP does not start: timeout", guideCode: 6, code: 6 },
  { id: "vip-7", symptom: "the virtual IP does not start: it is inside the VPC", guideCode: 7, code: 7 },
  { id: "vip-12", symptom: "the virtual IP does not start: wrong NIC address settings", guideCode: 12, code: 12 },
  { id: "vip-ping", symptom: "the virtual IP is active but can't be pinged", guideCode: null, code: 120 },
  { id: "vipw-8", symptom: "the virtual IP monitor fails: the route was changed", guideCode: 8, code: 8 },
  { id: "eip-99", symptom: "the elastic IP does not start: a program is missing", guideCode: 99, code: null },
  { id: "eip-5", symptom: "the elastic IP does not start: AWS rejects the request", guideCode: 5, code: 5 },
  { id: "eip-5-allocation", symptom: "the elastic IP does not start: no such allocation", guideCode: 5, code: 5 },
  { id: "eip-5-eni", symptom: "the elastic IP does not start: no such ENI", guideCode: 5, code: 5 },
  { id: "eip-6", symptom: "the elastic IP does not start: timeout", guideCode: 6, code: 6 },
  { id: "eipw-7", symptom: "the elastic IP monitor fails: no association", guideCode: 7, code: 7 },
  { id: "az-5", symptom: "the zone monitor warns: AWS rejects the request", guideCode: 105, code: 105 },
  { id: "az-5-zone", symptom: "the zone monitor warns: no such zone", guideCode: 105, code: 105 },
  { id: "az-6", symptom: "the zone monitor warns: timeout", guideCode: 106, code: 106 },
];

/** Returns the row with this id. */
export function guideRow(id: string): GuideRow {
  const row = GUIDE_ROWS.find((each) => each.id === id);
  if (!row) throw new RangeError(`the guide's chapter 7 has no row ${id}`);
  return row;
}
