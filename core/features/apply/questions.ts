/**
 * The questions that servers ask each other about the file.
 *
 * @module
 */
import * as z from "zod/mini";
import type { FileRefusal, Mistake } from "../../cluster/reasons/file.ts";
import { type AnyQuestion, done } from "../../agent/channel/question.ts";
import { reasonSchema } from "../../agent/schemas.ts";
import { appliedSchema } from "./config_store.ts";
import { dropInFilesSchema } from "./drop_in_files.ts";

/** The longest `cluster.yaml`, in characters. */
const MAX_TEXT = 256 * 1024;

/** A file with its version. */
export type FileVersion = z.output<typeof versionSchema>;

/** The schema of a file with its version. */
export const versionSchema = z.object({
  applied: appliedSchema,
  text: z.string().check(z.maxLength(MAX_TEXT)),
  /** Absent if no drop-ins came with the configuration. */
  dropIns: z.optional(dropInFilesSchema),
});

/**
 * Asks a server to check a file and keep it, and to change nothing yet. The answer says why it refuses, if it does.
 */
export const prepareFile = {
  name: "prepare file",
  asked: versionSchema,
  answered: z.object({ refused: z.nullable(reasonSchema<FileRefusal>()) }),
} satisfies AnyQuestion;

/** Tells a server that the prepared file counts. */
export const commitFile = { name: "commit file", asked: appliedSchema, answered: done } satisfies AnyQuestion;

/** Tells a server to forget the file with this digest. */
export const abortFile = {
  name: "abort file",
  asked: z.string().check(z.maxLength(64)),
  answered: done,
} satisfies AnyQuestion;

/** Asks a server for the file that it has. */
export const fetchFile = { name: "fetch file", asked: done, answered: versionSchema } satisfies AnyQuestion;

/** The time for the test of a configuration on one server, in milliseconds. */
export const PRETEST_MS = 15_000;

export type PretestResult = z.output<typeof pretestFile.answered>;

/** Asks a server to test a configuration against what runs there (`pretest.ts`). */
export const pretestFile = {
  name: "pretest file",
  asked: z.omit(versionSchema, { applied: true }),
  answered: z.object({
    /** A certain mistake refuses the change if its `group` serves, or if it has none. */
    found: z.array(
      z.object({ mistake: reasonSchema<Mistake>(), isCertain: z.boolean(), group: z.optional(z.string()) }),
    ),
    /** The groups that serve there with the committed configuration. */
    serving: z.array(z.string()),
    /** The place to which the commit would move an unapplied edit of its `cluster.yaml`. */
    setsAside: z.optional(z.string()),
  }),
} satisfies AnyQuestion;
