/**
 * The RPCs with which servers test, prepare, commit, abort and fetch a configuration. "File" in their names means a
 * version of `cluster.yaml`.
 *
 * @module
 */
import * as z from "zod/mini";
import type { ApplyRefusal, ConfigMistake } from "../../cluster/reasons/configuration.ts";
import { type AnyRpc, done } from "../../agent/channel/rpc.ts";
import { reasonSchema } from "../../agent/schemas.ts";
import { appliedSchema } from "./config_store.ts";
import { dropInFilesSchema } from "./drop_in_files.ts";

/** The longest `cluster.yaml`, in characters. */
const MAX_TEXT_LENGTH = 256 * 1024;

/** A configuration's text and drop-in plugins, with its version metadata. */
export type FileVersion = z.output<typeof versionSchema>;

/** The schema of a {@linkcode FileVersion}. */
export const versionSchema = z.object({
  applied: appliedSchema,
  text: z.string().check(z.maxLength(MAX_TEXT_LENGTH)),
  /** Absent if no drop-ins came with the configuration. */
  dropIns: z.optional(dropInFilesSchema),
});

/**
 * Asks a server to validate and store a configuration without using it yet. The response has the reason for a refusal,
 * if any.
 */
export const prepareFile = {
  name: "prepare file",
  asked: versionSchema,
  answered: z.object({ refused: z.nullable(reasonSchema<ApplyRefusal>()) }),
} satisfies AnyRpc;

/** Commits the prepared configuration on a server. */
export const commitFile = { name: "commit file", asked: appliedSchema, answered: done } satisfies AnyRpc;

/** Discards the prepared configuration with this digest. */
export const abortFile = {
  name: "abort file",
  asked: z.string().check(z.maxLength(64)),
  answered: done,
} satisfies AnyRpc;

/** Fetches a server's committed configuration. */
export const fetchFile = { name: "fetch file", asked: done, answered: versionSchema } satisfies AnyRpc;

/** The time for the test of a configuration on one server, in milliseconds. */
export const PRETEST_TIMEOUT_MS = 15_000;

export type PretestResult = z.output<typeof pretestFile.answered>;

/** Asks a server to test a configuration against what runs there (`pretest.ts`). */
export const pretestFile = {
  name: "pretest file",
  asked: z.omit(versionSchema, { applied: true }),
  answered: z.object({
    /**
     * The failed tests. One that `isCertain` refuses the change if its `group` is healthy on some server, or if it has
     * no group.
     */
    found: z.array(
      z.object({ mistake: reasonSchema<ConfigMistake>(), isCertain: z.boolean(), group: z.optional(z.string()) }),
    ),
    /** The groups that are online and healthy there with the committed configuration. */
    serving: z.array(z.string()),
    /** The place to which the commit would move an unapplied edit of its `cluster.yaml`. */
    setsAside: z.optional(z.string()),
  }),
} satisfies AnyRpc;
