/**
 * The questions that servers ask each other about the file.
 *
 * @module
 */
import * as z from "zod/mini";
import type { FileRefusal } from "../../cluster/reasons/file.ts";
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
