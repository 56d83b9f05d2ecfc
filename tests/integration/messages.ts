/**
 * Prepares the messages of real processes, files and sockets for the snapshots of `tests/kit/wording.ts`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { tmpdir } from "node:os";

const TEMPORARY_DIRECTORY = new RegExp(`${RegExp.escape(tmpdir())}/[\\w-]+`, "g");

/** Returns the error with which `work` rejects, as `Class: message`. Fails if it does not reject. */
export function rejectionOf(work: Promise<unknown>): Promise<string> {
  return work.then(() => assert.fail("it did not reject"), String);
}

/** Replaces what differs between runs and machines: temporary directories, ports, UUIDs, owners and system errors. */
export function masked(text: string): string {
  return text
    .replace(TEMPORARY_DIRECTORY, "TMP")
    .replace(/\b(127\.0\.0\.\d+|localhost)(:|, port )\d+/g, "$1$2PORT")
    .replace(/\b[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\b/g, "UUID")
    .replace(/owned by \S+/g, "owned by USER")
    .replace(/\([^()]*\(os error \d+\)[^()]*\)/g, "(OS_ERROR)");
}
