/**
 * The type of an entry in the catalogue of numeric error codes that `baton explain` prints, and a table that maps the
 * errors in NEC EXPRESSCLUSTER's guide to those codes.
 *
 * @module
 */
import type { Symptom } from "../base/symptom.ts";
import type { UnusableCause } from "../cluster/reasons/why.ts";

/** The area in which a cause lies. */
export type Area = "aws" | "network" | "stores" | "machine";

/** A possible cause of an error code. */
export interface Cause {
  /** One sentence that describes the cause. */
  what: string;
  /**
   * The symptoms that indicate this cause; for code 51, why a server's packets can't be read. Absent if no symptom
   * indicates it.
   */
  symptoms?: readonly (Symptom | UnusableCause)[];
  /** Absent if the cause applies to every plugin type that reports the code. */
  area?: Area;
  /** How to find out whether this is the cause. */
  check: string;
  /** How to fix it. */
  remedy: string;
}

/** A failure with its numeric code. */
export interface Failed {
  /** The thing that failed, if it is not the subject of the explanation itself. */
  of?: string;
  /** The plugin type that reported the code, if it is known. */
  type?: string;
  code: number;
  message: string;
  /** The symptom, if it is known. */
  symptom?: string;
}

/** The entry for one code. */
export interface CodeEntry {
  code: number;
  /** A summary in a few words. */
  title: string;
  /** Says what the code means, and what it leaves open. */
  meaning: string;
  /** The components that can report it, such as `resource aws-vip`, `agent` or `command line`; `every` stands for all plugin types. */
  from: readonly string[];
  /** Most likely first. */
  causes: readonly Cause[];
  /** Commands that help with the diagnosis or the repair. */
  commands: readonly string[];
  /** The ids of the related rows of {@linkcode GUIDE_ROWS}. */
  guide: readonly string[];
}

// The symptoms in chapter 7 of the EXPRESSCLUSTER guide, each with the code that Baton reports instead. `docs/guide.md`
// lists them.

/** One symptom. */
interface GuideRow {
  /** The identifier by which a {@linkcode CodeEntry} refers to this row. */
  id: string;
  /** The operation that fails. */
  symptom: string;
  /** EXPRESSCLUSTER's code; null if the guide gives none. */
  guideCode: number | null;
  /** Baton's code; null if the symptom can't occur. */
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
